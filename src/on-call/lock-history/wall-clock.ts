/** Aligns external wall-clock observations with the events of a history. */
import type { TableHistory } from '../../locks/history/model/build-index.ts';
import { rowOf } from '../../locks/history/model/event-rows.ts';
import { putInOrder } from '../../locks/history/model/row-order.ts';
import type { ObservationEvent } from '../../locks/model/history-event.ts';

/** An attempt as recorded by the protected resource. */
export type ResourceRow = Pick<
  ObservationEvent,
  'owner' | 'fence' | 'business' | 'subject' | 'effectId' | 'accepted' | 'cause'
> & {
  /** Unix time in ms. */
  readonly atMs: number;
  /** The worker, according to the resource. */
  readonly worker: string | undefined;
};

/** Unix time in ns passed this value in 2001. No machine's uptime reaches it. */
const minUnixNs = 10n ** 18n;

/** Returns the Unix time in ms of the history's origin, or undefined if it is unknown. */
export function wallClockOf(history: TableHistory): number | undefined {
  const { table } = history;
  const first = firstOwn(history);
  const zeroMs = first === undefined ? undefined : unixMsOfZero(history, first.atNs);
  if (first === undefined || zeroMs === undefined) return undefined;
  return zeroMs + (Number(first.atNs / 1000n) - (table.times[first.row] ?? 0) / 1000) / 1000;
}

/** Returns the Unix time in ms at which `atNs` is 0. */
function unixMsOfZero({ header }: TableHistory, firstNs: bigint): number | undefined {
  if (firstNs > minUnixNs) return 0;
  return header.startedAt === undefined ? undefined : Date.parse(header.startedAt);
}

/** Returns the first event on the header's clock. */
function firstOwn({ table }: TableHistory): ReturnType<typeof rowOf> | undefined {
  for (let row = 0; row < table.length; row += 1) {
    const event = rowOf(table, row);
    if (event.clock === undefined) return event;
  }
  return undefined;
}

const resourceClock = 'resource';

/**
 * Adds the rows as observations of a lock. If the history has no wall-clock time, they use a
 * separate clock and cannot be ordered against its events.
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
      kind: 'observation',
      fact: 'effect-row',
      source: 'resource',
      witness: 'the resource',
      seq,
      lock,
      process: worker ?? 'resource',
      atNs: BigInt(Math.round((atMs - (zeroMs ?? 0)) * 1000)) * 1000n,
      ...(zeroMs === undefined ? { clock: resourceClock } : {}),
    });
    seq += 1;
  }
  putInOrder(table);
}
