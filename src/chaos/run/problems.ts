/** What makes an execution inconclusive: a code for programs and a message for people. */
import type { ExecutionReport, ReasonCode } from '../../domain/run/run-report.ts';

export interface Problem {
  readonly code: ReasonCode;
  readonly message: string;
}

export function coded(code: ReasonCode, messages: readonly string[]): readonly Problem[] {
  return messages.map((message) => ({ code, message }));
}

export function withProblems(report: ExecutionReport, added: readonly Problem[]): ExecutionReport {
  return {
    ...report,
    problems: [...report.problems, ...added.map(({ message }) => message)],
    reasons: [...new Set([...(report.reasons ?? []), ...added.map(({ code }) => code)])],
  };
}
