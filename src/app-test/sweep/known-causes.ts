/** Ends the search for further bugs in a part of a test that has already failed. */
import type { TrialReport } from '../../chaos/model/app-report.ts';
import { failures } from '../../chaos/result/trial.ts';

const maxFruitlessPairs = 10;

export class KnownCauses {
  readonly #causes = new Set<string>();
  #fruitlessPairs = 0;

  /** Set once further pairs are unlikely to show another cause. Never set without a violation. */
  get reasonToStop(): string | undefined {
    return this.#fruitlessPairs < maxFruitlessPairs
      ? undefined
      : `an invariant is violated, and ${maxFruitlessPairs} pairs showed no other cause; --max-pairs runs more`;
  }

  /** @param mayEnd false for a trial of the script, which every situation gets */
  note(trial: TrialReport, mayEnd = true): void {
    const known = this.#causes.size;
    for (const { invariant, anomaly, cause } of failures([trial]))
      this.#causes.add([invariant, anomaly?.code, cause?.code].join());
    if (this.#causes.size > known) this.#fruitlessPairs = 0;
    else if (mayEnd && known > 0 && trial.pair !== undefined) this.#fruitlessPairs += 1;
  }
}
