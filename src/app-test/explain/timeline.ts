/** The bounded list of events that a report keeps of each trial. */
import { groupBy } from '../../base/domain/group-by.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { ScheduleStep, TrialEvent, TrialReport } from '../../chaos/model/app-report.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';

const maxRequestsPerInstance = 100;
/** How often one request is kept between two events of its instance. */
const maxRepetitions = 2;
const maxGrants = 40;
const maxTextChars = 500;
/** The limit for all passed trials of a test together. */
const maxEventsOfPasses = 8000;

/** Keeps the report of a long test small. The record of each trial still has all its requests. */
export class TimelineBudget {
  #eventsLeft = maxEventsOfPasses;

  limit(trial: TrialReport): TrialReport {
    if (trial.outcome !== 'passed') return trial;
    this.#eventsLeft -= trial.events.length;
    if (this.#eventsLeft >= 0) return trial;
    const events = trial.events.filter(({ kind }) => kind !== 'request');
    const omittedRequests = (trial.omittedRequests ?? 0) + trial.events.length - events.length;
    return { ...trial, events, omittedRequests };
  }
}

/**
 * Links a step of the schedule to its event.
 * @param index its place among the requests, the grants or the other events of the record
 */
export function eventId(kind: TrialEvent['kind'], index: number): string {
  return `${kind}-${index}`;
}

/** @param steps the schedule of the trial. Its requests are kept whatever the limits, and in its order. */
export function trialTimeline(
  record: TrialRecord,
  originMs: number,
  steps: readonly ScheduleStep[] = [],
): Pick<TrialReport, 'events' | 'omittedRequests'> {
  const scheduled = new Set(steps.map(({ event }) => event));
  const idOf = (kind: TrialEvent['kind'], index: number): string | undefined =>
    scheduled.has(eventId(kind, index)) ? eventId(kind, index) : undefined;
  const sent = record.requests.filter(
    ({ sentMs, lockEffect }) =>
      sentMs !== undefined && lockEffect !== 'acquire' && lockEffect !== 'release',
  );
  const shown = new Set(boundedRequests(sent, record.events));
  const requests = record.requests.flatMap((request, index) => {
    const id = idOf('request', index);
    if (id !== undefined) shown.add(request);
    return shown.has(request) ? { ...requestEvent(request), id } : [];
  });
  const grants = record.grants.flatMap(({ instance, name, fromMs, toMs = 0, end }, index) => {
    const eventOf = (kind: TrialEvent['kind'], atMs: number): TrialEvent => {
      return { id: idOf(kind, index), atMs, instance, kind, text: name };
    };
    const own = [eventOf('acquire', fromMs)];
    if (end === 'released') own.push(eventOf('release', toMs));
    return index < maxGrants || own.some(({ id }) => id !== undefined) ? own : [];
  });
  const others = record.events.map((event, index) => ({ ...event, id: idOf(event.kind, index) }));
  const events = [...requests, ...grants, ...others]
    .sort((a, b) => a.atMs - b.atMs)
    .map((event) => ({
      ...event,
      text: event.text.length > maxTextChars ? shortRequest(event.text) : event.text,
      atMs: Math.round(event.atMs - originMs),
    }));
  return { events, omittedRequests: sent.filter((request) => !shown.has(request)).length };
}

function boundedRequests(
  sent: readonly RecordedRequest[],
  events: readonly TrialEvent[],
): readonly RecordedRequest[] {
  const work = sent.filter(({ role }) => role !== 'setup' && role !== 'timer');
  const repetitionOf = ({ instance, signature, sentMs = 0 }: RecordedRequest): string =>
    `${instance} ${signature} ${events.filter((one) => one.instance === instance && one.atMs < sentMs).length}`;
  const distinct = firstOfEach(work, repetitionOf, maxRepetitions);
  return firstOfEach(distinct, ({ instance }) => instance, maxRequestsPerInstance);
}

function firstOfEach<T>(items: readonly T[], keyOf: (item: T) => string, limit: number): T[] {
  const kept = new Set([...groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, limit)));
  return items.filter((item) => kept.has(item));
}

function requestEvent(request: RecordedRequest): TrialEvent {
  const { atMs, instance, channel, text, reply, lockEffect, anyPoint } = request;
  return {
    atMs,
    instance,
    kind: 'request',
    channel,
    text: lockEffect === 'renew' ? `a renewal, ${text}` : text,
    writes: anyPoint?.writes === true,
    reply: reply?.text,
    rejected: reply?.status === 'rejected',
  };
}
