/** The bounded list of events that a report keeps of each trial. */
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { TrialEvent, TrialReport } from '../../chaos/model/app-report.ts';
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

export function trialTimeline(
  record: TrialRecord,
  originMs: number,
): Pick<TrialReport, 'events' | 'omittedRequests'> {
  const sent = record.requests.filter(
    ({ sentMs, lockEffect }) =>
      sentMs !== undefined && lockEffect !== 'acquire' && lockEffect !== 'release',
  );
  const shown = (['A', 'B'] as const).flatMap((name) =>
    withoutRepetitions(
      sent.filter(
        ({ instance, role }) => instance === name && role !== 'setup' && role !== 'timer',
      ),
      record.events.filter(({ instance }) => instance === name),
    ).slice(0, maxRequestsPerInstance),
  );
  const grants = record.grants
    .slice(0, maxGrants)
    .flatMap(({ instance, name, fromMs, toMs = 0, end }): readonly TrialEvent[] => {
      const acquire = { atMs: fromMs, instance, kind: 'acquire', text: name } as const;
      return end === 'released'
        ? [acquire, { ...acquire, atMs: toMs, kind: 'release' }]
        : [acquire];
    });
  const events = [...shown.map(requestEvent), ...grants, ...record.events]
    .sort((a, b) => a.atMs - b.atMs)
    .map((event) => ({
      ...event,
      text: event.text.length > maxTextChars ? shortRequest(event.text) : event.text,
      atMs: Math.round(event.atMs - originMs),
    }));
  return { events, omittedRequests: sent.length - shown.length };
}

function withoutRepetitions(
  requests: readonly RecordedRequest[],
  events: readonly TrialEvent[],
): readonly RecordedRequest[] {
  const counts = new Map<string, number>();
  return requests.filter(({ signature, sentMs = 0 }) => {
    const key = `${signature} ${events.filter(({ atMs }) => atMs < sentMs).length}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
    return (counts.get(key) ?? 0) <= maxRepetitions;
  });
}

function requestEvent(request: RecordedRequest): TrialEvent {
  const { sentMs = 0, instance, channel, text, reply, lockEffect, anyPoint } = request;
  return {
    atMs: sentMs,
    instance,
    kind: 'request',
    channel,
    text: lockEffect === 'renew' ? `a renewal, ${text}` : text,
    writes: anyPoint?.writes === true,
    reply: reply?.text,
    rejected: reply?.status === 'rejected',
  };
}
