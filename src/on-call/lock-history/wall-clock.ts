/** Aligns external wall-clock observations with the events of a history. */
import {
  withTimes,
  type TimedEvent,
  type TimedHistory,
} from '../../locks/history/model/timed-events.ts';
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
export function wallClockOf(history: TimedHistory): number | undefined {
  const first = firstOwn(history);
  const zeroMs = first === undefined ? undefined : unixMsOfZero(history, first.atNs);
  if (first === undefined || zeroMs === undefined) return undefined;
  return zeroMs + (Number(first.atNs / 1000n) - first.timeNs / 1000) / 1000;
}

/** Returns the Unix time in ms at which `atNs` is 0. */
function unixMsOfZero({ header }: TimedHistory, firstNs: bigint): number | undefined {
  if (firstNs > minUnixNs) return 0;
  return header.startedAt === undefined ? undefined : Date.parse(header.startedAt);
}

/** Returns the first event on the header's clock. */
function firstOwn({ events }: TimedHistory): TimedEvent | undefined {
  return events.find(({ clock }) => clock === undefined);
}

const resourceClock = 'resource';

/**
 * Adds the rows as observations of a lock. If the history has no wall-clock time, they use a
 * separate clock and cannot be ordered against its events.
 */
export function addResourceRows(
  history: TimedHistory,
  lock: string,
  rows: readonly ResourceRow[],
): TimedHistory {
  const { header, events } = history;
  const first = firstOwn(history);
  const zeroMs = first === undefined ? undefined : unixMsOfZero(history, first.atNs);
  const nextSeq = (events.at(-1)?.seq ?? -1) + 1;
  const added = rows.map(({ atMs, worker, ...row }, at): ObservationEvent => ({
    ...row,
    kind: 'observation',
    fact: 'effect-row',
    source: 'resource',
    witness: 'the resource',
    seq: nextSeq + at,
    lock,
    process: worker ?? 'resource',
    atNs: BigInt(Math.round((atMs - (zeroMs ?? 0)) * 1000)) * 1000n,
    ...(zeroMs === undefined ? { clock: resourceClock } : {}),
  }));
  return withTimes({ header, events: [...events, ...added] });
}
