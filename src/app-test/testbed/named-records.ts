/** The records that a worker and its enqueue command have named. On the user's servers, a test reads no others. */
import { createLRU } from 'lru.min';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { WireRequest } from '../../chaos/proxy/wire.ts';

/** A worker names the records of its queue with every poll, so they are among the latest. */
const maxRecords = 1000;

export class NamedRecords {
  readonly #byChannel = new Map<string, ReturnType<typeof createLRU<string, true>>>();

  add(channel: string, { records = [] }: WireRequest): void {
    const named = getOrInsert(this.#byChannel, channel, () =>
      createLRU<string, true>({ max: maxRecords }),
    );
    for (const record of records) named.set(record, true);
  }

  on(channel: string): readonly string[] {
    return [...(this.#byChannel.get(channel)?.keys() ?? [])];
  }
}
