/** The trials that a sweep has left out. */
import { amount } from '../../base/domain/amount.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { PausePoint } from '../../chaos/model/app-report.ts';
import type { TestProgress } from '../../chaos/model/test-progress.ts';
import { isSamePoint } from '../strategies/points.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';

export class SweepGaps {
  readonly notCovered: string[] = [];
  /** The user can change nothing about these. */
  readonly unreached: string[] = [];
  readonly untestedPairs: TestProgress['untestedPairs'][number][] = [];

  noteUntestedPairs(fault: AppFaultName, count: number): void {
    if (count > 0) this.untestedPairs.push({ fault, count });
  }

  noteLimit(left: number, total: number, noun: string, flag: string): void {
    const note = `${left} of ${amount(total, noun)} not run. Raise ${flag} to include them.`;
    if (left > 0) this.notCovered.push(note);
  }

  noteUnreached(
    fault: AppFaultName,
    singles: readonly FinishedTrial[],
    points: readonly PausePoint[],
  ): void {
    const unreached = singles
      .filter(({ report }) => report.takeover && (report.timing ?? report.variant) === undefined)
      .flatMap(({ outcome: { pairs = [] } }) =>
        points.filter((point) => !pairs.some((one) => isSamePoint(one, point))),
      );
    this.noteUntestedPairs(fault, unreached.length);
    if (unreached.length > 0)
      this.unreached.push(
        `${amount(unreached.length, `${fault} pair`)} not reached: instance B did not send the expected request, or was blocked.`,
      );
  }
}
