/** A guess is a fact that was inferred. It can make a failure inconclusive, but never a pass. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import type { RecordedViolation, TrialFacts } from '../record/trial.ts';

/** An assumption that the record of the trial does not prove. */
export interface Guess {
  /** Completes the sentence "it depends on whether …". */
  readonly claim: string;
  /** How the user can replace the guess with a fact. */
  readonly hint: string;
}

export function undecidedBy({ claim, hint }: Guess, violation: RecordedViolation): AppProblem {
  const message = `cannot decide invariant ${violation.invariant}: it was not satisfied (${violation.detail}). The result depends on whether ${claim}`;
  return { code: 'invariant-unchecked', message, hint };
}

/** As in `run`, a lag of more than a quarter of a duration makes that duration unreliable. */
export function lagGuess({ timing }: TrialFacts, durationMs: number): Guess | undefined {
  const { lagMs: longestMs = 0, stalledShare = 0 } = timing ?? {};
  // A busy machine stalls often, and each time only briefly.
  const lagMs = Math.max(longestMs, stalledShare * durationMs);
  if (durationMs === Infinity || lagMs <= durationMs / 4) return undefined;
  return {
    claim: `the machine caused that: it stalled for ${formatDuration(lagMs)}`,
    hint: 'Run the test again on a less busy machine.',
  };
}
