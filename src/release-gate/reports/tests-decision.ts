/** The last line of `checklist --tests-only`. It never says "Ship". */
import type { ChecklistReport } from '../model/checklist.ts';
import type { TonedText } from '../../base/reports/model.ts';

const words: Readonly<Record<ChecklistReport['verdict'], string>> = {
  passed: 'passed',
  failed: 'failed',
  unanswered: 'are incomplete',
};

export function testsDecision(service: string, verdict: ChecklistReport['verdict']): TonedText {
  return {
    text: `The tests of ${service} ${words[verdict]}. The deployment was not audited`,
    tone: verdict === 'passed' ? 'warn' : 'bad',
  };
}
