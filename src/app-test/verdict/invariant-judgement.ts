/** What one invariant contributes to the verdict of a trial. */
import type { AppProblem } from '../../chaos/model/app-report.ts';
import type { ViolationCause } from '../../chaos/model/violation.ts';
import type { RecordedViolation } from '../record/trial.ts';
import type { Guess } from './guess.ts';

export interface InvariantJudgement {
  readonly checked?: string;
  readonly violation?: RecordedViolation | undefined;
  /** Set if the violation rests on something that was inferred. */
  readonly guess?: Guess | undefined;
  readonly problem?: AppProblem;
  /** The name of the invariant, if `problem` only says that it may be violated. */
  readonly undecided?: string;
  /** Why the trial did not show what it was planned for. */
  readonly unreached?: string;
  readonly warning?: string | readonly string[];
  readonly breach?: ViolationCause | undefined;
}
