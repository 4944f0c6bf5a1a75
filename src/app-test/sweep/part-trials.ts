/** The saved trials of one part of a test. */
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { maskedWorkProblem } from '../verdict/masked-work.ts';
import { serialProblem } from '../verdict/serial-coverage.ts';
import type { SavedTrials, TrialKey } from './saved-trials.ts';

export class PartTrials {
  readonly #saved: SavedTrials | undefined;
  readonly #testbed: Testbed;
  readonly #baseline: Baseline;
  /** A later serial run can change the answer. */
  #comparison: { readonly basis: object; readonly isSound: boolean } | undefined;

  /** @param saved undefined if this test saves none */
  constructor(saved: SavedTrials | undefined, testbed: Testbed, baseline: Baseline) {
    this.#saved = saved;
    this.#testbed = testbed;
    this.#baseline = baseline;
  }

  has(plan: TrialSpec): boolean {
    return this.#saved?.has(this.#keyOf(plan, false)) ?? false;
  }

  find(plan: TrialSpec, { isConfirmation = false } = {}): FinishedTrial | undefined {
    return this.#saved?.find(this.#keyOf(plan, isConfirmation));
  }

  add(trial: FinishedTrial, { isConfirmation = false } = {}): void {
    const { signal, secrets, servers } = this.#testbed;
    // The end of the test may have cut it short.
    if (this.#saved === undefined || signal.aborted) return;
    const isSound = servers?.failure === undefined && this.#hasSoundBaseline();
    this.#saved.add(this.#keyOf(trial.report, isConfirmation), trial, isSound, secrets);
  }

  #keyOf(plan: TrialSpec, isConfirmation: boolean): TrialKey {
    const { operations, namedFaults } = this.#baseline;
    return { plan, operations, namedFaults, isConfirmation };
  }

  /** The next run has new baselines, which need not show the same problem. */
  #hasSoundBaseline(): boolean {
    const { problems, serialRuns, faults, operations } = this.#baseline;
    const { basis } = serialRuns;
    if (this.#comparison?.basis !== basis) {
      // Some combinations of operations change nothing that is compared. The test as a whole judges that.
      const blindness = operations ? undefined : serialProblem(basis.reference, faults);
      const problem = blindness ?? maskedWorkProblem(basis.reference, faults);
      this.#comparison = { basis, isSound: problem === undefined };
    }
    return problems.length === 0 && this.#comparison.isSound;
  }
}
