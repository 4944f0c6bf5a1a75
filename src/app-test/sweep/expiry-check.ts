/** The time that passed in a trial, or a key that expired in it, may be the only cause of a difference from the serial runs. */
import type { TrialReport } from '../../chaos/model/app-report.ts';
import { listOf } from '../../base/domain/amount.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { keyNames, keysExpiredIn } from '../verdict/expired-keys.ts';
import type { ExecutedTrial } from './trial.ts';

/**
 * Makes a serial run with the same expiries or the same wait, and judges the trial against that too.
 * @param earlier the finished trials
 */
export async function allowingForExpiry(
  pool: KeptProcesses,
  baseline: Baseline,
  { result, judgeAgain, ...trial }: ExecutedTrial,
  earlier: readonly TrialReport[],
): Promise<FinishedTrial> {
  const { serialRuns, furtherRuns } = baseline;
  if (result === undefined || !mayDifferFromSerial(trial.report)) return trial;
  const keys = keysExpiredIn(result, serialRuns.basis.reference);
  const isTimed = keys.length === 0 && mayBeDueToPause(trial.report, earlier);
  if (keys.length === 0 && !isTimed) return trial;
  const pausedMs = isTimed ? result.pausedMs : undefined;
  try {
    await furtherRuns.addSpaced(pool, baseline, { keys, pausedMs, timeoutMs: trial.report.tookMs });
  } catch (error) {
    if (!(error instanceof Inconclusive)) throw error;
    const cause = isTimed ? 'time had passed' : `${listOf(keyNames(keys))} had expired`;
    const message = `the data differs from the serial runs, perhaps only because ${cause}. A serial run with that wait failed: ${error.problem.message}`;
    const doubt = { ...error.problem, code: 'invariant-unchecked', message } as const;
    const report = judgeAgain(serialRuns.basis, doubt);
    return { ...trial, report, interleaving: report.problem ? undefined : trial.interleaving };
  }
  return { ...trial, report: judgeAgain(serialRuns.basis) };
}

function mayBeDueToPause({ pausedMs = 0 }: TrialReport, earlier: readonly TrialReport[]): boolean {
  return pausedMs > 0 && !earlier.some(differsAtOnce);
}

/** Whether the trial differs from the serial runs although no time passed in it. */
function differsAtOnce({ pausedMs, violations }: TrialReport): boolean {
  return pausedMs === undefined && violations.some(({ kind }) => kind === 'serial');
}

function mayDifferFromSerial({ violations, problem }: TrialReport): boolean {
  return (
    violations.some(({ kind }) => kind === 'serial') || problem?.code === 'invariant-unchecked'
  );
}
