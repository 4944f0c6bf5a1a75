/** Several processes may write to one file, each with its own operation ids and worker names. */
import type { HistoryEvent } from '../../model/history-event.ts';
import { pairEvents } from '../model/pair-events.ts';
import { putInOrder, type TimedEvent } from '../model/timed-events.ts';
import type { RawEvent } from './history-schema.ts';

export interface OrderedEvents {
  readonly events: readonly TimedEvent[];
  /** False if their `seq` was derived from their times. */
  readonly isNumbered: boolean;
}

/**
 * Sorts the events in place, and prefixes the names that several processes use with the process.
 * @param hasSeq every event has one
 * @param partStarts the positions that follow a repeated header
 */
export function orderSharedLog(
  written: (RawEvent | HistoryEvent)[],
  hasSeq: boolean,
  partStarts: ReadonlySet<number> = new Set(),
): OrderedEvents {
  const isJoined = partStarts.size > 0;
  const isNumbered = hasSeq && !(isJoined && restartsNumbering(written, partStarts));
  const events = putInOrder(written, isNumbered);
  if (!isJoined && pairEvents(events).problem === undefined) return { events, isNumbered };
  const [ops, workers] = [sharedNames(events, 'op'), sharedNames(events, 'worker')];
  if (!isJoined && ops.size === 0) return { events, isNumbered };
  const scoped = events.map((event) => ({
    ...event,
    ...('op' in event && ops.has(event.op) && { op: `${event.process}/${event.op}` }),
    ...('worker' in event &&
      workers.has(event.worker) && { worker: `${event.process}/${event.worker}` }),
  }));
  return { events: scoped, isNumbered };
}

/** Whether each part counts from 0 without a gap. */
function restartsNumbering(
  events: readonly Pick<RawEvent, 'seq'>[],
  partStarts: ReadonlySet<number>,
): boolean {
  let start = 0;
  return events.every(({ seq }, position) => {
    if (partStarts.has(position)) start = position;
    return seq === position - start;
  });
}

/** The values of a field that occur in the invocations of more than one process. */
function sharedNames(events: readonly TimedEvent[], field: 'op' | 'worker'): ReadonlySet<string> {
  const processes = new Map<string, string>();
  const shared = new Set<string>();
  for (const event of events) {
    if (event.kind !== 'invoke') continue;
    const { process, [field]: name } = event;
    if ((processes.get(name) ?? process) !== process) shared.add(name);
    processes.set(name, process);
  }
  return shared;
}
