/** Checks whether a job that fits one lock also fits another. Such a job explains neither. */
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { JobGuess } from './job-index.ts';
import type { JobReader } from './job-reader.ts';

/** Bounds the requests of one pass. Any further rival is assumed to exist. */
const maxChecked = 50_000;

export class Rivals {
  readonly #reader: JobReader;
  readonly #exists = new Map<Text, boolean>();

  constructor(reader: JobReader) {
    this.#reader = reader;
  }

  async settle(guesses: readonly JobGuess[]): Promise<void> {
    const names = [...new Set(guesses.flatMap(({ rivals }) => rivals))]
      .filter((name) => !this.#exists.has(name))
      .slice(0, maxChecked - this.#exists.size);
    // Unlike a read, EXISTS keeps the idle time of the key.
    const replies = await this.#reader.sendAll(names.map((name) => ['EXISTS', textToBuffer(name)]));
    for (const [at, name] of names.entries()) this.#exists.set(name, replies[at] === 1);
    for (const { rivals, settle } of guesses)
      settle(rivals.some((name) => this.#exists.get(name) !== false));
  }
}
