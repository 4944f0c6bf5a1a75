/** Turns the steps of an execution into the events of its timeline. Pure. */
import { isServerFault } from '../../chaos/fault-table/table.ts';
import type { RunEvent } from '../../chaos/model/run-event.ts';
import { eventPhrases } from '../../chaos/model/schedule-words.ts';
import type { FaultReport, StepReport } from '../../chaos/model/run-report.ts';
import type { Scenario, Step } from '../../chaos/model/scenario.ts';
import { optionsText } from '../file/step-text.ts';
import type { FinishedStep, Performed } from './step-runner.ts';

type EventDraft = Omit<RunEvent, 'atMs' | 'position'>;

/** @param witnessed the IDs of the operations that show a violation */
export function stepEvents(
  finished: readonly FinishedStep[],
  scenario: Scenario,
  faults: readonly FaultReport[],
  witnessed: ReadonlySet<string>,
): readonly RunEvent[] {
  return finished.flatMap((one): readonly RunEvent[] => {
    const { step, report, performed, position } = one;
    const fault = faults.find(({ id }) => id === step.id);
    const draft = draftOf(one, scenario, fault);
    if (draft === undefined) return [];
    const conflict = performed !== undefined && witnessed.has(performed.op.id);
    return [{ ...draft, ...(conflict && { conflict }), atMs: report.atMs, position }];
  });
}

function draftOf(
  { step, report, performed }: FinishedStep,
  scenario: Scenario,
  fault: FaultReport | undefined,
): EventDraft | undefined {
  if (performed !== undefined) return operationEvent(performed, report, scenario);
  if (report.status !== 'done')
    return {
      kind: 'note',
      text: `step failed: ${report.text}`,
      reply: report.note,
      outcome: 'fail',
    };
  if (step.kind === 'wait') return waitEvent(step, report, fault);
  if (step.kind === 'fault') return faultEvent(step, report, fault);
  if (step.kind === 'end-fault') return { ...faultEndEvent(step, scenario), evidence: report.note };
  const point = 'park' in step ? step.park.replace('-', ' ') : undefined;
  const state = point === undefined ? 'without waiting for the reply' : `and stopped ${point}`;
  const subject = `began ${requestText(step, scenario)}`;
  return { kind: 'note', worker: step.worker, text: `${subject}, ${state}`, subject };
}

function lockOf(step: Step, { lock }: Scenario): string {
  return ('lock' in step ? step.lock : undefined) ?? lock.name;
}

function requestText(step: Step, scenario: Scenario): string {
  if (step.kind !== 'business') return `${step.kind} ${lockOf(step, scenario)}`;
  if (step.isWork === true) return 'its statements';
  return `${step.action} ${step.subject}${step.value === undefined ? '' : ` = ${step.value}`}`;
}

/** Undefined for the user's statements, which have lines of their own. */
function operationEvent(
  { step, result: { outcome, fence } }: Performed,
  { status, note }: StepReport,
  scenario: Scenario,
): EventDraft | undefined {
  const { worker } = step;
  if (step.kind === 'business') {
    if (step.isWork === true && status === 'done') return undefined;
    const text = requestText(step, scenario);
    return { kind: 'request', channel: 'resource', worker, text, reply: note, outcome };
  }
  const lock = lockOf(step, scenario);
  const kind = step.kind === 'release' ? 'release' : 'request';
  const request = { kind, channel: 'lock', worker, subject: step.kind, outcome } as const;
  if (outcome !== 'ok') return { ...request, text: `tried to ${step.kind} ${lock}`, reply: note };
  const reply = status === 'done' ? undefined : note;
  if (step.kind === 'acquire') {
    const text = eventPhrases.acquire(lock);
    return { ...request, kind: 'acquire', text, subject: lock, fence, reply };
  }
  if (step.kind === 'release') return { ...request, text: eventPhrases.release(lock), reply };
  return { ...request, text: `${step.kind === 'renew' ? 'renewed' : 'confirmed'} ${lock}`, reply };
}

/** @param expiry is set if the lock service showed whose lease expired */
function waitEvent(
  { until, worker }: Step & { kind: 'wait' },
  { note }: StepReport,
  expiry: FaultReport | undefined,
): EventDraft {
  if (expiry !== undefined)
    return { kind: 'expire', worker: expiry.target, text: eventPhrases.expire(), evidence: note };
  if (until === 'absent') return { kind: 'expire', text: 'nobody held the lock' };
  return until === 'held-by'
    ? { kind: 'note', worker, text: 'held the lock' }
    : { kind: 'expire', worker, text: 'no longer held the lock' };
}

function faultEvent(
  step: Step & { kind: 'fault' },
  { note }: StepReport,
  report: FaultReport | undefined,
): EventDraft {
  const { fault, worker } = step;
  // A fault that waits for a trigger has no evidence when it begins.
  const evidence = note || report?.evidence.map(({ fact }) => fact).join(', ');
  const name = fault + optionsText(step);
  if (isServerFault(fault)) return { kind: 'fault', text: name, reply: evidence };
  if (fault === 'pause') return { kind: 'pause', worker, text: eventPhrases.pause, evidence };
  const text = name === 'crash' || name === 'cut' ? eventPhrases[name] : `fault: ${name}`;
  return { kind: 'fault', worker, text, evidence };
}

function faultEndEvent(step: Step & { kind: 'end-fault' }, { steps }: Scenario): EventDraft {
  const begun = steps.find(({ id }) => step.worker === undefined && id === step.fault);
  const { fault, worker } = begun?.kind === 'fault' ? begun : step;
  if (isServerFault(fault)) return { kind: 'note', text: `${fault} ended` };
  return fault === 'pause'
    ? { kind: 'resume', worker, text: eventPhrases.resume }
    : { kind: 'note', worker, text: `fault ended: ${fault}` };
}
