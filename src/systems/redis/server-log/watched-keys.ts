/** The few keys of a log that are read. All others are skipped without being decoded. */
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';

/** A whole key, or one field of a hash. */
export interface WatchedPlace {
  readonly key: Text;
  readonly field?: Text | undefined;
}

/** A longer value is cut. It is a document, and no owner. */
export const maxValueBytes = 64 * 1024;

export class WatchedKeys {
  readonly #fields = new Map<Text, Set<Text | undefined>>();
  readonly #byLength: (Buffer[] | undefined)[] = Array.from({ length: 256 });

  constructor(places: readonly WatchedPlace[]) {
    for (const { key, field } of places) getOrInsert(this.#fields, key, () => new Set()).add(field);
    for (const bytes of [...this.#fields.keys()].map(textToBuffer))
      (this.#byLength[bytes.length] ??= []).push(bytes);
  }

  hasKey(key: Text): boolean {
    return this.#fields.has(key);
  }

  has({ key, field }: WatchedPlace): boolean {
    const fields = this.#fields.get(key);
    return fields !== undefined && (fields.has(undefined) || fields.has(field));
  }

  hasLength(length: number): boolean {
    return this.#byLength[length] !== undefined;
  }

  /** Whether `bytes` has a watched key at `start`. */
  isAt(bytes: Buffer, start: number, length: number): boolean {
    for (const key of this.#byLength[length] ?? []) {
      // Keys share their beginnings.
      let at = length - 1;
      while (at >= 0 && key[at] === bytes[start + at]) at -= 1;
      if (at < 0) return true;
    }
    return false;
  }
}
