/** The schedule of a trial, one step per line, with the requests that do not matter folded. */
import { amount } from '../../base/domain/amount.ts';
import type { ScheduleStep, TrialEvent } from '../../chaos/model/app-report.ts';
import { channelText } from '../../chaos/model/trial-names.ts';
import { eventPhrases } from '../../chaos/model/schedule-words.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { eventId } from './timeline.ts';

interface Line extends ScheduleStep {
  readonly atMs: number;
  /** The line is never folded. */
  readonly matters: boolean;
}

/** Later grants, such as those of a batch, are folded unless they conflict. */
const maxGrants = 6;
/** With more writes than this, only the conflicting ones are shown. */
const maxWrites = 8;

/** @param conflictsMs the times of the steps to mark */
export function stepsOf(
  record: TrialRecord,
  conflictsMs: ReadonlySet<number | undefined>,
): readonly ScheduleStep[] {
  const requests = record.requests.filter(
    (one) => conflictsMs.has(one.atMs) || (one.sentMs !== undefined && isOwnStep(one, record)),
  );
  const hasConflicts = requests.some(({ atMs }) => conflictsMs.has(atMs));
  const showsWrites = !hasConflicts || requests.filter(isWrite).length <= maxWrites;
  const lines: Line[] = [
    ...requests.map((request) => ({
      ...requestLine(request, showsWrites),
      event: eventId('request', record.requests.indexOf(request)),
    })),
    ...record.grants
      .toSorted((a, b) => a.fromMs - b.fromMs)
      .flatMap((grant, index) => {
        const { instance, name, fromMs, toMs = 0, end } = grant;
        const lineOf = (effect: 'acquire' | 'release', atMs: number, text: string): Line => {
          const isCause = (one: RecordedRequest): boolean =>
            one.instance === instance &&
            one.lockEffect === effect &&
            (one.sentMs ?? Infinity) <= atMs;
          const request = conflictsMs.has(atMs) ? record.requests.findLast(isCause) : undefined;
          const event = eventId(effect, record.grants.indexOf(grant));
          const point = request?.anyPoint?.id;
          return { instance, atMs, text, event, point, matters: index < maxGrants };
        };
        const acquire = lineOf('acquire', fromMs, eventPhrases.acquire(name));
        return end === 'released'
          ? [acquire, lineOf('release', toMs, eventPhrases.release(name))]
          : acquire;
      }),
    ...record.events.map((event, index) => ({
      ...event,
      text: phrase(event),
      event: eventId(event.kind, index),
      matters: true,
    })),
  ];
  // An instance that was run again gets one line, because that run did not remove the violation.
  const rerunMs = record.requests.find(({ rerun }) => rerun)?.arrivedMs ?? Infinity;
  const eventsMs = new Set(record.events.map(({ atMs }) => atMs));
  const marked = lines
    .filter(({ atMs }) => atMs < rerunMs || eventsMs.has(atMs) || conflictsMs.has(atMs))
    .sort((a, b) => a.atMs - b.atMs)
    .map((line): Line =>
      conflictsMs.has(line.atMs) ? { ...line, conflict: true, matters: true } : line,
    );
  return fold(marked);
}

/**
 * Whether a request has its own line. Grants and faults replace their requests. Setup and timers are only in the
 * record.
 */
function isOwnStep({ role, lockEffect, reply }: RecordedRequest, { grants }: TrialRecord): boolean {
  const isGrant = grants.length > 0 && (lockEffect === 'acquire' || lockEffect === 'release');
  return role !== 'setup' && role !== 'timer' && !isGrant && reply?.injected !== true;
}

function isWrite({ role, writes, sql }: RecordedRequest): boolean {
  return (role === 'data' && writes) || sql?.control === 'end';
}

function requestLine(request: RecordedRequest, showsWrites: boolean): Line {
  const { instance, atMs, channel, text, reply, anyPoint } = request;
  const answer = reply?.text ?? 'no reply';
  return {
    instance,
    atMs,
    point: anyPoint?.id,
    text: `${channelText({ channel, label: anyPoint?.label })}: ${shortRequest(text)}${answer === 'ok' ? '' : ` (${answer})`}`,
    matters: showsWrites && isWrite(request) && (anyPoint?.occurrence ?? 0) <= 2,
  };
}

function phrase({ kind, text }: TrialEvent): string {
  const short = shortRequest(text);
  const earlyEnd = `fencepost ended its ${text === 'session' ? 'database session' : 'lease early'}`;
  const phrases: Partial<Record<TrialEvent['kind'], string>> = {
    pause: `${eventPhrases.pause} before ${short}`,
    expire: text === 'natural' ? eventPhrases.expire() : eventPhrases.expire(earlyEnd),
    hold: `was delayed before ${short}`,
    blocked: `waited for ${text}`,
    resume: eventPhrases.resume,
  };
  return phrases[kind] ?? short;
}

/** Replaces two or more consecutive lines that do not matter with one for each instance. */
function fold(lines: readonly Line[]): readonly ScheduleStep[] {
  const groups: Line[][] = [];
  for (const line of lines) {
    const group = groups.at(-1);
    if (!line.matters && group?.[0]?.matters === false) group.push(line);
    else groups.push([line]);
  }
  return groups.flatMap((group) =>
    [...groupBy(group, ({ instance }) => instance)].map(([instance, own]): ScheduleStep => {
      const [{ text, event, conflict, point, isOnServers } = { text: '' }] = own;
      if (own.length === 1)
        return {
          instance,
          text,
          event,
          ...(isOnServers && { isOnServers }),
          ...(conflict && { conflict, point }),
        };
      return { instance, text: `sent ${amount(own.length, 'other request')}`, folded: own.length };
    }),
  );
}
