/** Puts the events of a history in order, and gives each its time on its clock. */
import type { History, HistoryEvent, HistoryHeader } from '../../model/history-event.ts';
import type { RawEvent } from '../format/history-schema.ts';

/** `timeNs` is the time since the first event on the same clock. */
export type TimedEvent<Kind extends HistoryEvent['kind'] = HistoryEvent['kind']> = Extract<
  HistoryEvent,
  { readonly kind: Kind }
> & { readonly timeNs: number };

/** A history in the form that the checkers use. */
export interface TimedHistory {
  readonly header: HistoryHeader;
  /** In the order of `seq`. */
  readonly events: readonly TimedEvent[];
}

type AnyEvent = RawEvent | HistoryEvent;

export function withTimes({ header, events }: History): TimedHistory {
  return {
    header,
    events: putInOrder(
      events.map((event) => ({ ...event })),
      true,
    ),
  };
}

/**
 * Sorts and completes the events in place, because a copy of millions would double the memory.
 * @param isNumbered if false, they are sorted by time, and get their position as `seq`
 */
export function putInOrder(events: AnyEvent[], isNumbered: boolean): TimedEvent[] {
  events.sort(isNumbered ? (a, b) => (a.seq ?? 0) - (b.seq ?? 0) : byClockAndTime);
  const origins = new Map<string | undefined, bigint>();
  for (const { clock, atNs } of events)
    if (atNs <= (origins.get(clock) ?? atNs)) origins.set(clock, atNs);
  return events.map((event, position) =>
    Object.assign(event, {
      seq: isNumbered ? (event.seq ?? position) : position,
      source: event.source ?? usualSource(event),
      timeNs: Number(event.atNs - (origins.get(event.clock) ?? 0n)),
    }),
  );
}

/** Events of different clocks have no common time, so those of each clock stay together. */
function byClockAndTime(a: AnyEvent, b: AnyEvent): number {
  if (a.clock !== b.clock) return (a.clock ?? '') < (b.clock ?? '') ? -1 : 1;
  return Number(a.atNs - b.atNs);
}

function usualSource(event: AnyEvent): HistoryEvent['source'] {
  if (event.kind === 'observation') return event.resource === undefined ? 'service' : 'resource';
  return event.kind === 'fault' ? 'driver' : 'worker';
}

/** The longest time that the events of one clock cover. */
export function coveredNs(events: readonly TimedEvent[]): number {
  return events.reduce((longest, { timeNs }) => Math.max(longest, timeNs), 0);
}
