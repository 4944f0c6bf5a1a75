/** The steps of each situation of `run core`, and what it checks of the lock. They take any work. Pure. */
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import { statementTraitsOf } from '../../chaos/fault-table/table.ts';
import { isCoreFault, type CoreFault } from '../../chaos/model/core.ts';
import { invariantId, type Scenario } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import { parseSpan } from '../../base/domain/span.ts';
import {
  begin,
  finish,
  situationsOf,
  type Situation,
  type WorkSteps,
  type WrittenSteps,
} from './situation-steps.ts';

export interface CoreWork extends WorkSteps {
  /** Of A, after a server fault that it survives as the holder. */
  readonly beforePause?: WrittenSteps;
}

/** A is paused until its lease has ended and B has worked. Then A goes on. */
function pauseAndTakeover(parts: CoreWork, cause: 'expired' | 'any'): WrittenSteps {
  return [
    ...(parts.beforePause ?? []),
    { pause: { worker: parts.A, lifetime: '10x lease' } },
    { wait: { lock: 'absent', within: '6x lease', cause } },
    { [parts.B]: { do: 'acquire', wait: '2x lease' } },
    ...parts.second,
    { resume: parts.A },
    ...finish(parts),
  ];
}

/** While a server is down or after an election, the servers cannot always show why a lease has ended. */
export const coreSteps: Readonly<Record<CoreFault, (parts: CoreWork) => WrittenSteps>> = {
  pause: (parts) => [...begin(parts), ...pauseAndTakeover(parts, 'expired')],
  'lose-replica': (parts) => [
    ...begin(parts),
    { 'lose-replica': { worker: parts.A, lifetime: '120s' } },
    { wait: { lock: 'held-by', worker: parts.A, within: '1x lease' } },
    ...pauseAndTakeover(parts, 'any'),
    { end: `${parts.A}-lose-replica` },
  ],
  'lose-primary': (parts) => [
    { 'hold-replication': parts.A },
    ...begin(parts),
    { 'lose-primary': parts.A },
    { [parts.B]: 'acquire' },
    ...parts.second,
    ...finish(parts),
  ],
  'change-leader': (parts) => [
    ...begin(parts),
    { 'change-leader': parts.A },
    ...pauseAndTakeover(parts, 'any'),
  ],
};

/** In these, A renews a short lease until it is paused, however long the server fault takes. */
export function renewsUntilPaused(fault: CoreFault): boolean {
  return fault === 'lose-replica' || fault === 'change-leader';
}

/** Why a lock on Redis is expected to violate these when the primary is lost. */
export const primaryLossReasons = {
  'mutual-exclusion:service':
    'the promoted replica never received the grant, and grants the lock again',
  'fence-strictly-grows': 'the token counter goes back, so a token repeats',
} as const;

/** The situations of a fault around the user's statements, with or without `core`. */
export function situationsFor(
  { isCore }: Scenario,
  fault: string | undefined,
  needsQuorum: boolean,
): readonly Situation[] {
  if (isCore !== true || !isCoreFault(fault)) return situationsOf(fault, needsQuorum);
  const { event } = statementTraitsOf(fault);
  return [
    {
      fault,
      id: fault,
      event,
      title: event,
      relation: 'overlap',
      named: 'every',
      steps: coreSteps[fault],
      ...(fault !== 'lose-primary' && { awaitsExpiry: true }),
      ...(renewsUntilPaused(fault) && { renewsUntilPaused: true }),
    },
  ];
}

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
  const reasons = Object.entries(primaryLossReasons).filter(
    ([id]) =>
      fault === 'lose-primary' &&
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

/** A slow election can outlast the lease that A knows of. The pause then stops no holder. */
export function isReportedOnly(invariant: string, fault: CoreFault): boolean {
  return invariant === 'takeover' && fault === 'change-leader';
}

export const takeoverOptions = { within: 'lease + 2s', from: 'pause' } as const;

function lockInvariants(fault: CoreFault, hasToken: boolean): readonly InvariantSpec[] {
  const { within, from } = takeoverOptions;
  return [
    { name: 'mutual-exclusion', level: 'service', options: {} },
    ...(hasToken ? [{ name: 'fence-strictly-grows', options: {} }] : []),
    { name: 'no-foreign-release', options: {} },
    // B does not wait for A after the loss of the primary.
    ...(fault === 'lose-primary'
      ? []
      : [{ name: 'takeover', within: parseSpan(within), options: { from } }]),
  ];
}
