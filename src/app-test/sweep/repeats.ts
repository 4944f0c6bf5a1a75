/** Decides which results need a second run of their trial, alone and with new processes. */
import type { TrialReport } from '../../domain/run/app-report.ts';
import { findingsOf } from '../explain/findings.ts';

/** Whether the report would show one of its violations, in place of those of the earlier trials. */
export function isBestEvidence(trial: TrialReport, earlier: readonly TrialReport[]): boolean {
  // Whether a shortened lease can be confirmed is decided later.
  const all = [...earlier, trial].map(
    (one) => ({ ...one, shared: undefined, unrepeated: 'deadline' }) as const,
  );
  return findingsOf(all, '').some((finding) => finding.trial === trial.id);
}

/** Whether a reused process, or a trial beside it, may be the only cause of its result. */
export function isDoubtful(trial: TrialReport, earlier: readonly TrialReport[]): boolean {
  if (trial.shared !== true || trial.outcome === 'passed') return false;
  if (trial.outcome === 'inconclusive' || trial.problem !== undefined) return true;
  if (trial.outcome === 'violated') return isBestEvidence(trial, earlier);
  // B often takes another path than a follow-up expects, or never gives up.
  if (trial.variant === 'gives-up' || trial.pair !== undefined) return false;
  return !earlier.some(({ shared, note }) => shared !== true && note === trial.note);
}
