/** Ends a baseline or a trial that cannot give a verdict. */
import type { AppProblem, ProblemCode } from '../../domain/run/app-report.ts';

export class Inconclusive extends Error {
  override readonly name = 'Inconclusive';
  readonly problem: AppProblem;

  constructor(code: ProblemCode, message: string, hint?: string) {
    super(message);
    this.problem = { code, message, hint };
  }
}
