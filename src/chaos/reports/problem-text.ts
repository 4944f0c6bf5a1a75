/** Why a run or a test is inconclusive. A problem in an older report may have no hint. */
export function problemText({
  code,
  message,
  hint = '',
}: {
  readonly code: string;
  readonly message: string;
  readonly hint?: string;
}): string {
  return `Inconclusive (${code}): ${message}. ${hint}`.trim();
}
