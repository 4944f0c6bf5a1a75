/** Explains missing work: a task found the lock busy and ended, and its queue never delivered it again. */
import type { TrialRecord } from '../record/trial.ts';
import type { Reference } from '../verdict/reference.ts';
import type { Diagnosis } from './diagnosis.ts';

/** After the drain, fewer grants than in a serial run show that no retry has done the work. */
export function diagnoseDroppedTask(
  { isQueued, requests, grants }: TrialRecord,
  reference: Reference | undefined,
): Diagnosis | undefined {
  const [serial] = reference?.runsOf('AB') ?? [];
  const usualGrants = Object.values(serial?.operations ?? {})
    .flatMap(({ writes }) => writes)
    .reduce((sum, { role, count }) => sum + (role === 'acquire' ? count : 0), 0);
  const refusal = requests.findLast(
    ({ instance, busyLock, atMs, writes, reply }) =>
      busyLock !== undefined &&
      writes &&
      reply?.injected === false &&
      !grants.some((one) => one.instance === instance && one.fromMs > atMs),
  );
  if (isQueued !== true || refusal === undefined || grants.length >= usualGrants) return undefined;
  const text = `${refusal.instance} found ${refusal.busyLock ?? ''} busy and ended its task without the work. The queue did not deliver that task again.`;
  return { cause: { code: 'task-dropped', text }, stepsMs: [refusal.atMs] };
}
