/** Pairs completions with invocations, and records the first pairing error. */
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import type { Operation } from './history.ts';
import type { TimedEvent } from './timed-events.ts';

/** It gets its completion here, and its grant later. */
export type OpenOperation = { -readonly [Key in keyof Operation]: Operation[Key] };

export type TimelineItem = OpenOperation | TimedEvent<'notice' | 'observation'>;

export interface Pairs {
  /** By lock, in order. An operation has the place of its invocation. */
  readonly timelines: ReadonlyMap<string, readonly TimelineItem[]>;
  /** Describes the first completion or invocation that cannot be paired. */
  readonly problem: string | undefined;
}

export function pairEvents(events: readonly TimedEvent[]): Pairs {
  const timelines = new Map<string, TimelineItem[]>();
  const operations = new Map<string, OpenOperation>();
  let problem: string | undefined;
  for (const event of events) {
    if (event.kind === 'fault') continue;
    if (event.kind === 'complete') {
      const how = finish(operations.get(event.op), event);
      if (how !== undefined) problem ??= `event ${event.seq} completes "${event.op}" ${how}`;
      continue;
    }
    const entry = event.kind === 'invoke' ? begin(event) : event;
    getOrInsert(timelines, event.lock, () => []).push(entry);
    if (!('invoke' in entry)) continue;
    const { op } = entry.invoke;
    if (operations.has(op)) problem ??= `event ${event.seq} uses the operation id "${op}" again`;
    else operations.set(op, entry);
  }
  return { timelines, problem };
}

function begin(invoke: TimedEvent<'invoke'>): OpenOperation {
  return {
    invoke,
    complete: undefined,
    outcome: 'unknown',
    startNs: invoke.timeNs,
    replyNs: Infinity,
    grant: undefined,
  };
}

/** @returns what is wrong with the completion, if anything */
function finish(
  operation: OpenOperation | undefined,
  complete: TimedEvent<'complete'>,
): string | undefined {
  if (operation === undefined) return 'which was never invoked';
  if (operation.complete !== undefined) return 'a second time';
  operation.complete = complete;
  operation.outcome = complete.outcome;
  if (complete.outcome !== 'unknown') operation.replyNs = complete.timeNs;
  const follows = complete.clock === operation.invoke.clock && complete.timeNs >= operation.startNs;
  return follows ? undefined : 'before it was invoked, or on another clock';
}
