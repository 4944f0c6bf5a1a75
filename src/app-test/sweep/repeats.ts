/** Decides which results need a second run of their trial, alone, with new processes and the full wait. */
import type { TrialReport } from '../../domain/run/app-report.ts';
import { findingsOf } from '../explain/findings.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';

export function needsRepeat(
  { report, outcome, keptState, skippedWait, foundLateWork }: FinishedTrial,
  earlier: readonly TrialReport[],
): boolean {
  // It had new processes, and a second wait would take as long.
  if (report.fault === 'waiter' && report.outcome === 'not-reached') return false;
  if (keptState === true) return true;
  if (outcome.disturbed === true) return isWorthRepeating(report);
  // A turn may have ended before that work.
  if (report.outcome === 'passed') return foundLateWork === true;
  if (report.outcome === 'violated' && skippedWait === true && isBestEvidence(report, earlier))
    return true;
  return isDoubtful(report, earlier);
}

/** An accident may not recur, so its damage stands, even if it is undecided. A long delay would run into the same timeout. */
function isWorthRepeating({ fault, variant, violations, problem }: TrialReport): boolean {
  const isLong = fault === 'slow-holder' || variant === 'gives-up';
  return (
    !isLong && problem === undefined && violations.every(({ tolerated }) => tolerated !== undefined)
  );
}

/** A violation that does not repeat prevents a pass, unless the first run is shown to be invalid. */
export function afterRepeat(first: FinishedTrial, second: FinishedTrial): FinishedTrial {
  const [lost, kept] = [first, second].map(({ report }) =>
    report.violations.find(({ tolerated }) => tolerated === undefined),
  );
  const wasCutShort = first.skippedWait === true && second.foundLateWork === true;
  if (lost === undefined || kept !== undefined || first.keptState === true || wasCutShort)
    return second;
  const problem = {
    code: 'not-repeated',
    message: `${first.report.id} violated ${lost.invariant}, but not when it was repeated: ${lost.detail}`,
    hint: 'A timer may race with the work. If the service keeps state in memory, set "reuse: false" under "app".',
  } as const;
  const report = { ...second.report, outcome: 'inconclusive', problem } as const;
  return { ...second, report, interleaving: undefined };
}

/** Once more values are known to vary, the comparison with the serial runs is void. The other violations stand. */
export function withoutSerial(trial: FinishedTrial): FinishedTrial {
  const violations = trial.report.violations.filter(({ kind }) => kind !== 'serial');
  return { ...trial, report: { ...trial.report, violations } };
}

/** Whether the report would show one of its violations, in place of those of the earlier trials. */
export function isBestEvidence(trial: TrialReport, earlier: readonly TrialReport[]): boolean {
  // Whether a shortened lease can be confirmed is decided later.
  const all = [...earlier, trial].map((one) => ({ ...one, unrepeated: 'deadline' }) as const);
  return findingsOf(all, '').some((finding) => finding.trial === trial.id);
}

/** Whether a reused process, or a trial beside it, may be the only cause of its result. */
export function isDoubtful(trial: TrialReport, earlier: readonly TrialReport[]): boolean {
  if (trial.shared !== true || trial.outcome === 'passed') return false;
  if (trial.outcome === 'inconclusive' || trial.problem !== undefined) return true;
  if (trial.outcome === 'violated') return isBestEvidence(trial, earlier);
  // B often takes another path than a follow-up expects, or never gives up.
  if (trial.variant === 'gives-up' || (trial.pair ?? trial.target) !== undefined) return false;
  return !earlier.some(({ shared, note }) => shared !== true && note === trial.note);
}

/** Repeats a trial whose fault did not take effect. One that showed a violation is never repeated. */
export async function untilProven(
  attempt: () => Promise<FinishedTrial>,
  maxAttempts: number,
  onRepeat: (note: string) => void,
): Promise<FinishedTrial> {
  let trial = await attempt();
  for (let done = 1; done < maxAttempts && isUnproven(trial.report); done += 1) {
    const { id, problem } = trial.report;
    onRepeat(`repeating ${id} (attempt ${done + 1} of ${maxAttempts}): ${problem?.message ?? ''}`);
    const next = await attempt();
    trial = { ...next, report: { ...next.report, unprovenAttempts: done } };
  }
  return trial;
}

function isUnproven({ problem, violations }: TrialReport): boolean {
  return (
    violations.length === 0 &&
    ['fault-not-proven', 'point-not-reached'].includes(problem?.code ?? '')
  );
}
