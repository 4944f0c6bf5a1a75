/** Explains damage by what a queue did with a task: it never delivered it again, or it delivered it twice. */
import { writesIn } from '../record/result.ts';
import { isCommittedData, type RecordedRequest, type TrialRecord } from '../record/trial.ts';
import type { Reference } from '../verdict/reference.ts';
import { causedBy, type Diagnosis } from './diagnosis.ts';

/** After the drain, fewer grants than in a serial run show that no retry has done the work. */
export function diagnoseDroppedTask(
  { isQueued, requests, grants }: TrialRecord,
  reference: Reference | undefined,
): Diagnosis | undefined {
  const [serial] = reference?.runsOf('AB') ?? [];
  const usualGrants = (serial === undefined ? [] : writesIn(serial)).reduce(
    (sum, { role, count }) => sum + (role === 'acquire' ? count : 0),
    0,
  );
  const refusal = requests.findLast(
    ({ instance, busyLock, atMs, writes, reply }) =>
      busyLock !== undefined &&
      writes &&
      reply?.injected === false &&
      !grants.some((one) => one.instance === instance && one.fromMs > atMs),
  );
  if (isQueued !== true || refusal === undefined || grants.length >= usualGrants) return undefined;
  const text = `${refusal.instance} found ${refusal.busyLock ?? ''} busy and ended its task without the work. The queue did not deliver that task again.`;
  return causedBy('task-dropped', text, refusal.atMs);
}

const redelivered = {
  code: 'task-redelivered',
  text: 'The queue delivered the task of A a second time, to B, while A was still running it.',
} as const;

/** B has one task of its own. If it began more than A while A stood still, it also got the task of A. */
export function diagnoseRedelivery(record: TrialRecord): Diagnosis | undefined {
  const { isQueued, oneProcess, grants, events, requests } = record;
  const resumed = events.find(({ instance, kind }) => instance === 'A' && kind === 'resume');
  if (isQueued !== true || oneProcess || grants.length > 0 || resumed === undefined)
    return undefined;
  const work = requests.filter(({ role }) => role === 'data');
  const ofA = work.filter(({ instance }) => instance === 'A');
  const ofB = work.filter(({ instance, atMs }) => instance === 'B' && atMs < resumed.atMs);
  const beginsTask = ({ signature }: RecordedRequest): boolean => signature === ofA[0]?.signature;
  const second = ofB.filter(beginsTask)[ofA.filter(beginsTask).length];
  if (second === undefined) return undefined;
  const writes = [ofB.find((one) => isCommittedData(one) && one.atMs >= second.atMs)];
  writes.push(ofA.find((one) => isCommittedData(one) && one.atMs > resumed.atMs));
  const stepsMs = [ofA[0], second, ...writes].map((one) => one?.atMs);
  return { cause: redelivered, stepsMs };
}

/** The damage may be in the queue's own row, whose writes are in no conflict. */
export function diagnoseLostClaim(record: TrialRecord): Diagnosis | undefined {
  const { lockIsClaim, grants, requests } = record;
  const lost = grants.find(({ instance, end }) => instance === 'A' && end !== 'released');
  const second = grants.find(({ instance, name }) => instance === 'B' && name === lost?.name);
  const late = requests.find(
    ({ instance, role, atMs }) =>
      instance === 'A' && role === 'data' && atMs > (second?.fromMs ?? Infinity),
  );
  if (lockIsClaim !== true || late === undefined) return undefined;
  return { cause: redelivered, stepsMs: [second?.fromMs, late.atMs] };
}
