/** What to do after a run. */
import { packageFile } from '../../base/platform/package-files.ts';
import { databaseTokenScenario, isCoreRun } from '../../chaos/model/core.ts';
import type { CellReport, RunReport } from '../../chaos/model/run-report.ts';
import { violationsOf } from './first-violation.ts';
import { hasLateWrite } from './timeline.ts';

const staleWriteRemedy = 'Make the database reject stale writes.';

/** The most specific comes first, because one fault often violates several invariants. */
const remedies: readonly (readonly [invariants: readonly string[], remedy: string])[] = [
  [
    ['fence-strictly-grows'],
    'Take the fencing token from the database, not from the lock service.',
  ],
  [['effect-at-most-once'], 'Send an idempotency key that the receiver enforces.'],
  [
    ['no-foreign-release', 'no-foreign-renewal'],
    'Check the owner and change the lock in one atomic step.',
  ],
  [['no-work-after-known-loss', 'no-step-past-deadline'], 'Stop the work when the lease ends.'],
  [['no-stale-write-accepted', 'stale-checkpoint-refused', 'mutual-exclusion'], staleWriteRemedy],
  [
    ['order-closed-once', 'stock-released-once', 'paid-order-never-closed'],
    'Use conditional writes.',
  ],
];

/** Undefined if no violated invariant has a known remedy. */
export function violationAdvice(cell: CellReport): string | undefined {
  if (cell.main?.advice !== undefined) return cell.main.advice;
  // The user's data may be safe from what `core` expects of the lock.
  const violations = violationsOf(cell).filter(
    ({ origin, expected }) => origin !== 'added' || expected !== 'violated',
  );
  if (violations.length === 0) return undefined;
  if (wasSavedByResource(cell))
    return 'Keep the check that refused the stale write. To see how your servers can lose a lock: fencepost audit';
  const names = violations
    .filter(({ origin }) => origin !== 'custom')
    .map(({ invariant }) => invariant.split(':', 1)[0]);
  const known = remedies.find(([invariants]) => invariants.some((one) => names.includes(one)));
  const remedy = known?.[1] ?? (hasLateWrite(cell) ? staleWriteRemedy : undefined);
  const isDemonstration = violations.every(({ expected }) => expected === 'violated');
  return remedy !== undefined && isDemonstration && cell.main?.statements === undefined
    ? `${remedy} To test yours: fencepost run init`
    : remedy;
}

/** Only the lock service failed, and the resource refused a write. */
function wasSavedByResource(cell: CellReport): boolean {
  const { events = [] } = cell.main ?? {};
  return (
    violationsOf(cell).every(({ invariant }) => invariant === 'mutual-exclusion:service') &&
    events.some(({ channel, outcome }) => channel === 'resource' && outcome === 'fail')
  );
}

/**
 * After `core` has passed, each step leads to the next: your own statements, your own servers, your program.
 * @param cell has the violation that the report opens with
 */
export function coreAdvice(report: RunReport, cell: CellReport | undefined): string | undefined {
  if (!isCoreRun(report)) return undefined;
  const { cells, outcome } = report;
  if (cells.some(({ situation }) => situation !== undefined)) return statementsAdvice(report, cell);
  const remedy = cells.find(
    ({ scenario, column }) => scenario === databaseTokenScenario && column === cell?.column,
  );
  if (outcome !== 'passed' || remedy?.main === undefined) return undefined;
  const names = violationsOf(remedy).map(({ invariant }) => invariant);
  return `Take the tokens from your database. With those, a second primary loss violated only ${names.join(', ')}. To test your SQL: fencepost run init`;
}

function statementsAdvice(
  { cells, outcome, deployment }: RunReport,
  cell: CellReport | undefined,
): string | undefined {
  if (outcome === 'failed')
    return (
      (cell && violationAdvice(cell)) ??
      `Compare the ordering in fencepost report --verbose with the fixes in ${packageFile('docs/reference/fixing-violations.md')}`
    );
  if (outcome !== 'passed') return undefined;
  const usesLab = deployment?.place === 'lab' && cells.some((one) => one.protocol !== 'none');
  return usesLab
    ? 'Test your own servers: replace --lab with --context or --compose.'
    : 'Only these statements ran. To test your program: fencepost test init';
}

/** A scenario without the user's statements shows nothing about the user's data. */
export function passAdvice({ outcome, cells }: RunReport): string | undefined {
  const hasStatements = cells.some(({ situation, main }) => situation ?? main?.statements);
  return outcome === 'passed' && !hasStatements
    ? 'Test your SQL (fencepost run init) or program (fencepost test init).'
    : undefined;
}
