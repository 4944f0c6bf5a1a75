/** When a fault counts as injected, in both engines. */
import type { AppProblem } from '../model/app-report.ts';

type Proof = readonly { readonly fact: string; readonly holds: boolean }[];

export function isProven(evidence: Proof): boolean {
  return evidence.length > 0 && evidence.every(({ holds }) => holds);
}

export function proofProblem(fault: string, evidence: Proof): AppProblem | undefined {
  if (isProven(evidence)) return undefined;
  const fact = evidence.find(({ holds }) => !holds)?.fact ?? 'there is no evidence';
  return {
    code: 'fault-not-proven',
    message: `cannot confirm that the fault ${fault} took effect: ${fact}`,
    hint: 'Run the test again. To leave this fault out, list the others under "faults".',
  };
}
