/** What to do about a violation in a scenario that has no statements to derive advice from. */
import type { InvariantReport } from '../../domain/run/run-report.ts';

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

/**
 * Undefined if no violated invariant has a known remedy.
 * @param hasLateWrite a worker wrote after another had acquired the lock
 */
export function remedyFor(
  violated: readonly Pick<InvariantReport, 'invariant'>[],
  hasLateWrite: boolean,
): string | undefined {
  const names = violated.map(({ invariant }) => invariant.split(':', 1)[0] ?? '');
  const known = remedies.find(([invariants]) => invariants.some((one) => names.includes(one)));
  return known?.[1] ?? (hasLateWrite ? staleWriteRemedy : undefined);
}
