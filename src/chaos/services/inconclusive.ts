/** Ends a baseline or a trial that cannot give a verdict. */
import type { AppProblem, ProblemCode } from '../model/app-report.ts';

export class Inconclusive extends Error {
  override readonly name = 'Inconclusive';
  readonly problem: AppProblem;

  constructor(code: ProblemCode, message: string, hint: string) {
    super(message);
    this.problem = { code, message, hint };
  }
}

/** Nobody can end or take over the lease until the transaction that locks its row has ended. */
export class RowLocked extends Inconclusive {
  constructor(name: string) {
    super(
      'lease-not-ended',
      `fencepost cannot end the lease early, because an open transaction locks the row of ${name}`,
      'Run "fencepost test --natural-expiry".',
    );
  }
}

/** For an attempt that has an alternative. Rethrows any other error. */
export function ignoreInconclusive(error: unknown): undefined {
  if (!(error instanceof Inconclusive)) throw error;
}
