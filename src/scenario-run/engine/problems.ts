/** What makes an execution inconclusive: a code for programs and a message for people. */
import type { ExecutionReport, ReasonCode } from '../../chaos/model/run-report.ts';
import { failedPath, FencepostError, systemReason, UsageError } from '../../base/domain/errors.ts';

export interface ExecutionProblem {
  readonly code: ReasonCode;
  readonly message: string;
}

export function coded(code: ReasonCode, messages: readonly string[]): readonly ExecutionProblem[] {
  return messages.map((message) => ({ code, message }));
}

export function withProblems(
  report: ExecutionReport,
  added: readonly ExecutionProblem[],
): ExecutionReport {
  return {
    ...report,
    problems: [...report.problems, ...added.map(({ message }) => message)],
    reasons: [...new Set([...(report.reasons ?? []), ...added.map(({ code }) => code)])],
  };
}

/** Whether this is an input or file error, which does not affect other scenarios. */
export function isInputError(error: unknown): error is Error {
  return error instanceof UsageError || failedPath(error) !== undefined;
}

export function whyNot(error: Error): string {
  if (!(error instanceof FencepostError)) return `a file cannot be used: ${systemReason(error)}`;
  return error.hint === undefined ? error.message : `${error.message}; ${error.hint}`;
}
