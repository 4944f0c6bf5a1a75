/** A key that expired during a trial may be the only cause of a difference from the serial runs. */
import type { TrialReport } from '../../chaos/model/app-report.ts';
import { listOf } from '../../base/domain/amount.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { keyNames, keysExpiredIn } from '../verdict/expired-keys.ts';
import type { ExecutedTrial } from './trial.ts';

/** Makes a serial run with the same expiries, and judges the trial against that too. */
export async function allowingForExpiry(
  pool: KeptProcesses,
  baseline: Baseline,
  { result, judgeAgain, ...trial }: ExecutedTrial,
): Promise<FinishedTrial> {
  const { serialRuns, furtherRuns } = baseline;
  if (result === undefined || !mayDifferFromSerial(trial.report)) return trial;
  const keys = keysExpiredIn(result, serialRuns.basis.reference);
  if (keys.length === 0) return trial;
  try {
    await furtherRuns.addSpaced(pool, baseline, { keys, timeoutMs: trial.report.tookMs });
  } catch (error) {
    if (!(error instanceof Inconclusive)) throw error;
    const message = `the data differs from the serial runs, perhaps only because ${listOf(keyNames(keys))} had expired. A serial run with that expiry failed: ${error.problem.message}`;
    const doubt = { ...error.problem, code: 'invariant-unchecked', message } as const;
    const report = judgeAgain(serialRuns.basis, doubt);
    return { ...trial, report, interleaving: report.problem ? undefined : trial.interleaving };
  }
  return { ...trial, report: judgeAgain(serialRuns.basis) };
}

function mayDifferFromSerial({ violations, problem }: TrialReport): boolean {
  return (
    violations.some(({ kind }) => kind === 'serial') || problem?.code === 'invariant-unchecked'
  );
}
