/** Why a run or a test is inconclusive. */
import type { AppProblem } from '../model/app-report.ts';

export function problemText({ code, message, hint }: AppProblem): string {
  return `Inconclusive (${code}): ${message}. ${hint}`.trim();
}
