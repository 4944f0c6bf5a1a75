/** What to do after a run. */
import type { CellReport, RunReport } from '../../domain/run/run-report.ts';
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
  if (wasSavedByResource(cell))
    return 'Keep the check that refused the stale write. To see how your servers can lose a lock: fencepost audit';
  const violations = violationsOf(cell);
  const names = violations.map(({ invariant }) => invariant.split(':', 1)[0]);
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

/** A scenario without the user's statements shows nothing about the user's data. */
export function passAdvice({ outcome, cells }: RunReport): string | undefined {
  const hasStatements = cells.some(({ situation, main }) => situation ?? main?.statements);
  return outcome === 'passed' && !hasStatements
    ? 'Test your SQL (fencepost run init) or program (fencepost test init).'
    : undefined;
}
