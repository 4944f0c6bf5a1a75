/** Puts what others saw by the wall clock beside the events of a history. */
import type { TableHistory } from '../model/build-index.ts';
import { rowOf } from '../model/event-rows.ts';
import { putInOrder } from '../model/row-order.ts';
import type { ObservationEvent } from '../../domain/run/event.ts';

/** One attempt as the protected resource wrote it down. */
export type ResourceRow = Pick<
  ObservationEvent,
  'owner' | 'fence' | 'business' | 'subject' | 'effectId' | 'accepted' | 'cause'
> & {
  /** Ms since 1970. */
  readonly atMs: number;
  /** Who it says it was. */
  readonly worker: string | undefined;
};

/** Nanoseconds since 1970 are beyond this since 2001; no machine has run for as long. */
const minUnixNs = 10n ** 18n;

/** Ms since 1970 of the history's instant 0; undefined: its events tell no wall-clock time. */
export function wallClockOf(history: TableHistory): number | undefined {
  const { table } = history;
  const first = firstOwn(history);
  const zeroMs = first === undefined ? undefined : unixMsOfZero(history, first.atNs);
  if (first === undefined || zeroMs === undefined) return undefined;
  return zeroMs + (Number(first.atNs / 1000n) - (table.times[first.row] ?? 0) / 1000) / 1000;
}

/** Ms since 1970 of `atNs` 0. */
function unixMsOfZero({ header }: TableHistory, firstNs: bigint): number | undefined {
  if (firstNs > minUnixNs) return 0;
  return header.startedAt === undefined ? undefined : Date.parse(header.startedAt);
}

/** An event on the clock of the header. */
function firstOwn({ table }: TableHistory): ReturnType<typeof rowOf> | undefined {
  for (let row = 0; row < table.length; row += 1) {
    const event = rowOf(table, row);
    if (event.clock === undefined) return event;
  }
  return undefined;
}

const resourceClock = 'resource';

/**
 * Adds the rows as facts of a lock. Where the events tell no wall-clock time they are on a clock of
 * their own, and have no place among them.
 */
export function addResourceRows(
  history: TableHistory,
  lock: string,
  rows: readonly ResourceRow[],
): void {
  const { table } = history;
  const first = firstOwn(history);
  const zeroMs = first === undefined ? undefined : unixMsOfZero(history, first.atNs);
  let seq = table.length === 0 ? 0 : rowOf(table, table.length - 1).seq + 1;
  for (const { atMs, worker, ...row } of rows) {
    table.add({
      ...row,
      ...{ kind: 'observation', fact: 'effect-row', source: 'resource', witness: 'the resource' },
      ...{ seq, lock, process: worker ?? 'resource' },
      atNs: BigInt(Math.round((atMs - (zeroMs ?? 0)) * 1000)) * 1000n,
      ...(zeroMs === undefined ? { clock: resourceClock } : {}),
    });
    seq += 1;
  }
  putInOrder(table);
}
