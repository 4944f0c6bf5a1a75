/** What `run core` checks of the lock in each situation. Pure. */
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import { isCoreFault, type CoreFault } from '../../chaos/model/core.ts';
import { invariantId, type Scenario } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import { parseSpan } from '../../base/domain/span.ts';

/** The situations that give the lock a second holder, with the reason for each expected violation. */
const expectedViolations: Readonly<Partial<Record<CoreFault, Readonly<Record<string, string>>>>> = {
  'lose-primary': {
    'mutual-exclusion:service':
      'the promoted replica never received the grant, and grants the lock again',
    'fence-strictly-grows': 'the token counter goes back, so a token repeats',
  },
  'lose-vote': { 'mutual-exclusion:service': 'a server that lost the grant voted again' },
};

/** Adds the properties of the lock to the user's invariants. One that the file names stays as it is written. */
export function withLockInvariants(
  scenario: Scenario,
  fault: string | undefined,
  protocol: LockProtocol,
): Scenario {
  if (scenario.isCore !== true || !isCoreFault(fault) || protocol.excludes === false)
    return scenario;
  const written = [...scenario.invariants, ...scenario.reportOnly];
  const added = lockInvariants(fault, protocol.fenced || scenario.lock.fence !== undefined)
    .filter(
      (spec) => !written.some((one) => [spec.name, invariantId(spec)].includes(invariantId(one))),
    )
    .map((spec): InvariantSpec => ({ ...spec, isAdded: true }));
  // Nothing is known about the lock of a custom worker, so nothing is expected of it.
  const isReportOnly = ({ name }: InvariantSpec): boolean =>
    scenario.worker !== undefined || isReportedOnly(name, fault);
  const reasons = Object.entries(expectedViolations[fault] ?? {}).filter(
    ([id]) =>
      added.some((spec) => invariantId(spec) === id) &&
      (id !== 'fence-strictly-grows' || protocol.fenced),
  );
  return {
    ...scenario,
    invariants: [...scenario.invariants, ...added.filter((spec) => !isReportOnly(spec))],
    reportOnly: [...scenario.reportOnly, ...added.filter(isReportOnly)],
    expect: Object.fromEntries(reasons.map(([id]) => [id, 'violated'])),
    reasons: Object.fromEntries(reasons),
  };
}

/** The time of a takeover counts from the pause, and a kill or an election during that pause can be slow. */
function isReportedOnly(invariant: string, fault: CoreFault): boolean {
  return invariant === 'takeover' && fault !== 'pause';
}

function lockInvariants(fault: CoreFault, hasToken: boolean): readonly InvariantSpec[] {
  return [
    { name: 'mutual-exclusion', level: 'service', options: {} },
    ...(hasToken ? [{ name: 'fence-strictly-grows', options: {} }] : []),
    { name: 'no-foreign-release', options: {} },
    // B does not wait for an A whose lock the servers have lost.
    ...(fault in expectedViolations
      ? []
      : [{ name: 'takeover', within: parseSpan('lease + 2s'), options: { from: 'pause' } }]),
  ];
}
