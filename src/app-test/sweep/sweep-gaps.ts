/** The trials that a sweep has left out. */
import { amount } from '../../base/domain/amount.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import type { TestProgress } from '../../chaos/model/test-progress.ts';
import { maxLoopRounds } from '../strategies/points.ts';

export class SweepGaps {
  readonly notCovered: string[] = [];
  readonly untestedPairs: TestProgress['untestedPairs'][number][] = [];
  /** The faults of which a limit of the user's has left out orderings. */
  readonly limited = new Set<AppFaultName>();
  /** The situations whose lease no pause could outlast. */
  readonly untimed = new Set<AppFaultName>();
  /** The orderings that did not run, although the user has set no limit. */
  readonly problems: AppProblem[] = [];

  /** By fault and noun. `line` is an index of `notCovered`, or -1. */
  readonly #limits = new Map<string, { left: number; total: number; line: number }>();

  noteUntestedPairs(fault: AppFaultName, count: number): void {
    if (count > 0) this.untestedPairs.push({ fault, count });
  }

  /** The batches of a fault share one line. */
  noteLimit(fault: AppFaultName, left: number, total: number, noun: 'point' | 'pair'): void {
    const subject = `${fault} ${noun}`;
    const sum = getOrInsert(this.#limits, subject, () => ({ left: 0, total: 0, line: -1 }));
    sum.left += left;
    sum.total += total;
    if (sum.left === 0) return;
    this.limited.add(fault);
    if (sum.line === -1) sum.line = this.notCovered.length;
    this.notCovered[sum.line] =
      `${sum.left} of ${amount(sum.total, subject)} not run. Raise --max-${noun}s to include them.`;
  }

  /** A program that outlives its lease gets no trial of its lock client, but the machine may be to blame for that. */
  noteSlowBaseline(): void {
    this.problems.push({
      code: 'not-as-planned',
      message:
        'the work outlasted its lease without a fault, on an overloaded machine, so the lock client was not tested',
      hint: 'Run the test again on a less busy machine, or give the program a longer lease for the test.',
    });
  }

  /** @param loop a request of which only some rounds are points */
  noteLongLoop(loop: string, faults: readonly AppFaultName[], maxPoints: number | undefined): void {
    if (maxPoints !== undefined) for (const fault of faults) this.limited.add(fault);
    else
      this.problems.push({
        code: 'too-many-orderings',
        message: `only some orderings ran, because ${loop} occurs more than ${maxLoopRounds} times in one run`,
        hint: 'Give the program less data in "prepare" or "setup". To accept a sample of the orderings, add --max-points 40.',
      });
  }
}
