/** What the outcome of an operation tells its caller. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { isNumberCell } from '../record/cells.ts';
import type { CallerOutcome, OperationRecord, RunResult } from '../record/result.ts';
import { isEqual } from './comparison.ts';
import type { Reference } from './reference.ts';
import { isResponse, responseName, tablesOf, type Covers } from './tables.ts';

/** `maybe`: the record shows neither answer. */
export type Proof = 'yes' | 'maybe' | 'no';

/** Such as `status 409`. Equal outcomes have equal texts. */
export function codeText({ kind, code }: CallerOutcome): string {
  if (kind === 'exit') return `exit code ${code ?? ''}`;
  return kind === 'status' ? `status ${code ?? ''}` : kind === 'none' ? 'no answer' : 'a crash';
}

/** Whether the outcome leaves the caller unsure if the work was done. A status of 400 to 499 does not. */
export function isError({ kind, code = 0 }: CallerOutcome): boolean {
  return kind === 'broken' || (kind === 'exit' ? code !== 0 : code >= 500);
}

/** Whether an operation reported a failure that it does not report when it runs alone. */
export function hasFailed(
  reference: Reference,
  name: InstanceName,
  { outcome }: OperationRecord,
): boolean {
  const isUsual = reference
    .alone(name)
    .some((alone) => codeText(alone.outcome) === codeText(outcome));
  return (isError(outcome) || (outcome.code ?? 0) >= 400) && !isUsual;
}

/**
 * Whether the answer of an operation that skipped its work differs from one that reports the work.
 * @param worked the serial runs of the operation in which it did its work
 */
export function announcesSkip(
  reference: Reference,
  trial: RunResult,
  operation: OperationRecord,
  worked: readonly OperationRecord[],
): Proof {
  const { outcome } = operation;
  const alike = worked.filter((one) => codeText(one.outcome) === codeText(outcome));
  const covers = meaningfulFields(reference, trial, operation, worked);
  const hasSameBody = (other: OperationRecord): boolean => {
    const run = reference.baseline.runs.find(({ operations }) =>
      Object.values(operations).some((one) => one.outcome === other.outcome),
    );
    return isEqual(
      reference.compare(tablesOf(run ?? trial, [other]), tablesOf(trial, [operation]), covers),
    );
  };
  const pages = new Set(alike.filter(hasSameBody).map((one) => one.outcome.page));
  if (pages.has(outcome.page)) return 'no';
  return pages.size > 1 ? 'maybe' : 'yes';
}

/** The fields that can show a refusal. A number that depends on the data, such as a balance, cannot. */
function meaningfulFields(
  { baseline }: Reference,
  trial: RunResult,
  { outcome: { body: [fields = {}] = [] } }: OperationRecord,
  worked: readonly OperationRecord[],
): Covers {
  const stored = new Set(
    [trial, ...baseline.runs]
      .flatMap(({ changes = [] }) => changes)
      .flatMap(({ added, removed }) => [...added, ...removed].flatMap((row) => Object.values(row))),
  );
  const isData = (column: string): boolean => {
    const usual = new Set(worked.map(({ outcome }) => outcome.body?.[0]?.[column]));
    const cells = [fields[column], ...usual];
    return (
      cells.every(isNumberCell) && (usual.size > 1 || cells.every((cell) => stored.has(cell ?? '')))
    );
  };
  return (table, column) =>
    isResponse(table) && table.name === responseName && (column === undefined || !isData(column));
}
