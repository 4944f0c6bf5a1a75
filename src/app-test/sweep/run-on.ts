/** Lets background work run on before its damage counts, because a retry may still repair it. */
import { formatDuration } from '../../base/domain/duration.ts';
import { recordTrial } from '../engine/recorder.ts';
import { settle } from '../engine/settle.ts';
import { canTickOn, tickOn } from '../engine/tick-drain.ts';
import type { TrialExecutor } from '../engine/trial-executor.ts';
import { previewAfter } from '../engine/trial-result.ts';
import { wait } from '../strategies/steps.ts';
import { judgeAgainst } from './judged-trial.ts';

const checkEveryMs = 1000;

/** Later work cannot take back a request, an error, or what was done to a lock. */
const repairableKinds: readonly string[] = ['serial', 'sql', 'command', 'http'];

/** Call it when the instances have finished, before the check that stops them. @throws {Inconclusive} */
export async function runOn(trial: TrialExecutor): Promise<void> {
  const { baseline, testbed, instances } = trial;
  if ((!baseline.unit.isQueued && !canTickOn(trial)) || trial.reruns.length > 0) return;
  const lasting = baseline.lastingCauses;
  const endMs = performance.now() + baseline.timeoutMs;
  const hasExited = (): boolean => instances.every(({ program }) => program.closed);
  while (!hasExited()) {
    const causes = await previewAfter(trial, () => causesOfDamage(trial));
    if (performance.now() > endMs) for (const cause of causes) lasting.add(cause);
    if (causes.every((cause) => lasting.has(cause))) return;
    testbed.onNote?.(
      `the data is wrong, but a retry may repair it: the instances run on for up to ${formatDuration(baseline.timeoutMs)} (app.timeout), once for each cause`,
    );
    const nextMs = performance.now() + checkEveryMs;
    await tickOn(trial);
    await trial.waitForEvent(hasExited, Math.max(0, nextMs - performance.now()));
    if (baseline.unit.isQueued) await settle(trial, wait('A', 'end'));
  }
}

function causesOfDamage(trial: TrialExecutor): readonly string[] {
  const facts = recordTrial(trial);
  const during = trial.violations.during;
  const observed = facts.observed.filter((one) => !during.includes(one));
  const ending = { outcome: 'passed' } as const;
  const { result } = judgeAgainst(trial.basis, { ...facts, observed, ending }, trial);
  return result.violations
    .filter(({ kind }) => repairableKinds.includes(kind))
    .map(({ invariant, cause }) => `${invariant} ${cause?.code ?? trial.fault}`);
}
