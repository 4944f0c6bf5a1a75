/** Tells the user before the trials what will prevent a pass, whatever they show. */
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { maskedWorkProblem } from '../verdict/masked-work.ts';

export function noteKnownProblems(
  { problems, serialRuns, faults }: Baseline,
  { onNote, redact }: Pick<Testbed, 'onNote' | 'redact'>,
): void {
  const maskedWork = maskedWorkProblem(serialRuns.basis.reference, faults);
  for (const { message, hint } of [...problems, ...(maskedWork ? [maskedWork] : [])]) {
    const lines = [
      `this test cannot pass, and goes on only to look for violations: ${message}`,
      hint,
    ];
    onNote?.(redact(lines.filter(Boolean).join('\n  ')));
  }
}
