/** The schedule and the picture of a trial, in the form that `run` also uses. */
import { amount } from '../../base/domain/amount.ts';
import type {
  AppReport,
  Finding,
  ScheduleStep,
  TrialEvent,
  TrialReport,
} from '../../chaos/model/app-report.ts';
import type { Picture } from '../../base/reports/model.ts';
import { orderSentence } from '../../chaos/reports/timeline/order.ts';
import {
  requestLabel,
  timelinePicture,
  type PictureEvent,
} from '../../chaos/reports/timeline/picture.ts';
import type { Schedule, ScheduleLine } from '../../chaos/reports/timeline/schedule.ts';

const actors = ['A', 'B'];

/** @param detailsOf the lines below a step */
export function findingSchedule(
  steps: readonly ScheduleStep[],
  detailsOf: (step: ScheduleStep, index: number) => readonly string[],
): Schedule {
  const lines = steps.map((step, at): ScheduleLine => ({
    actor: step.isOnServers === true ? undefined : step.instance,
    text: step.folded === undefined ? step.text : `… ${step.text}`,
    conflict: step.conflict,
    isFolded: step.folded !== undefined,
    details: detailsOf(step, at),
  }));
  return { noun: 'instance', actors, lines };
}

export function trialOf(
  finding: Finding,
  { trials, confirmations }: AppReport,
): TrialReport | undefined {
  return [...trials, ...confirmations].find(
    ({ id, expiry }) => id === finding.trial && expiry === finding.expiry,
  );
}

export function schedulePicture(trial: TrialReport): Picture {
  return timelinePicture(`timeline of ${trial.id}`, () => ({ actors, events: shownEvents(trial) }));
}

export function trialOrder(trial: TrialReport): string | undefined {
  return orderSentence(shownEvents(trial));
}

/** Of the requests, only those that the schedule shows. A report of 0.9.0 or earlier does not say which those are. */
function shownEvents(trial: TrialReport): readonly PictureEvent[] {
  const hasIds = trial.events.some(({ id }) => id !== undefined);
  const isShown = ({ kind, id }: TrialEvent): boolean =>
    kind !== 'request' || id !== undefined || !hasIds;
  return trial.events.filter(isShown).map((event) => pictureEvent(event, trial));
}

export function trialPicture(trial: TrialReport): Picture {
  const { id, events, omittedRequests = 0, record = '' } = trial;
  const omitted = `Not drawn: ${amount(omittedRequests, 'request')} of setup, timers and loops. See ${record}.`;
  return timelinePicture(`all requests of ${id}`, () => ({
    actors,
    events: events.map((event) => pictureEvent(event, trial)),
    leftOut: omittedRequests === 0 ? [] : [omitted],
  }));
}

const eventLooks: Readonly<
  Record<
    Exclude<TrialEvent['kind'], 'request'>,
    Pick<PictureEvent, 'kind' | 'tone'> & { readonly label?: string }
  >
> = {
  acquire: { kind: 'acquire', tone: 'ok' },
  release: { kind: 'release', tone: 'ok' },
  pause: { kind: 'pause', tone: 'gone', label: 'paused' },
  hold: { kind: 'pause', tone: 'gone', label: 'delayed' },
  resume: { kind: 'resume', tone: 'ok', label: 'resumed' },
  expire: { kind: 'expire', tone: 'gone', label: 'lease ended' },
  fault: { kind: 'note', tone: 'gone', label: 'fault' },
  blocked: { kind: 'note', tone: 'unknown', label: 'blocked' },
};

function pictureEvent(event: TrialEvent, { steps = [], fault }: TrialReport): PictureEvent {
  const { id, kind, instance: actor, text, atMs, channel, reply, rejected } = event;
  const conflict = id !== undefined && steps.some((step) => step.event === id && step.conflict);
  if (event.isOnServers === true)
    return { ...eventLooks.fault, actor: undefined, label: fault, about: text, atMs, conflict };
  if (kind !== 'request')
    return { label: text, ...eventLooks[kind], actor, about: text, atMs, conflict };
  const answered = rejected === true ? 'refused' : 'ok';
  return {
    kind,
    actor,
    channel,
    atMs,
    label: requestLabel(text),
    about: `${text} (${reply ?? 'not delivered'})`,
    tone: reply === undefined ? 'unknown' : answered,
    conflict,
  };
}
