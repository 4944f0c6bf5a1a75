/**
 * What the `serial` that fencepost adds beside the user's own invariants contributes to a verdict. Those invariants may
 * allow a difference on purpose, so it can prevent a pass, but never fails a test.
 */
import { ignoreLine } from '../../chaos/model/app-faults.ts';
import type { SerialRule } from '../record/result.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { addToRule, switchOffHint } from './serial-advice.ts';

/** @param judgement as if the file had declared the rule */
export function asAdded(rule: SerialRule, judgement: InvariantJudgement): InvariantJudgement {
  const { violation, guess } = judgement;
  if (violation === undefined || guess !== undefined) return judgement;
  const remedy =
    violation.ignore === undefined
      ? switchOffHint
      : `If it is harmless, ${addToRule(rule, ignoreLine(violation.ignore))}`;
  return {
    ...judgement,
    guess: {
      claim: 'that is damage which the other invariants miss',
      hint: `To see the cause, add "- serial: { name: ${rule.name} }" under "invariants". ${remedy}`,
    },
  };
}
