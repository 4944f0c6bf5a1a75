/** A key that expired during a trial may be the only cause of a difference from the serial runs. */
import type { Baseline } from '../baseline/baseline.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { keysExpiredIn } from '../verdict/expired-keys.ts';
import { judgeTrial } from '../verdict/judge.ts';
import { afterRepeat, withoutSerial } from './repeats.ts';

/** Runs a trial. If a serial run with the same expiries explains its result, it is repeated against that run. */
export async function allowingForExpiry(
  pool: KeptProcesses,
  baseline: Baseline,
  attempt: () => Promise<FinishedTrial>,
): Promise<FinishedTrial> {
  const { serialRuns, furtherRuns } = baseline;
  const { facts, ...trial } = await attempt();
  const violated = serialViolations(trial.report);
  if (violated === 0 || facts?.result === undefined) return trial;
  const keys = keysExpiredIn(facts.result, serialRuns.basis.reference);
  if (keys.length === 0) return trial;
  await furtherRuns.addSpaced(pool, baseline, { keys, timeoutMs: trial.report.tookMs });
  if (serialViolations(judgeTrial(facts, serialRuns.basis.reference)) >= violated) return trial;
  return afterRepeat(withoutSerial(trial), await allowingForExpiry(pool, baseline, attempt));
}

function serialViolations(verdict: { readonly violations: readonly { kind: string }[] }): number {
  return verdict.violations.filter(({ kind }) => kind === 'serial').length;
}
