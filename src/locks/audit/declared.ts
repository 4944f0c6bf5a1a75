/** Checks that the profile declares a fencing token and a resource that verifies it. */
import type { Judgement } from '../model/audit/audit-report.ts';
import { valueOf } from '../../base/domain/known.ts';
import { isUnfenced } from '../model/fence.ts';
import type { LockSnapshot } from '../model/lock.ts';
import type { LockGroup } from '../model/audit/profile.ts';
import type { AuditFacts, Check, Limits } from './check.ts';
import { declaration, groupOf } from './lock-group.ts';
import { nothingSeen } from './locks.ts';
import { notApplicable } from './readings.ts';

export const checkedFences: Check = {
  id: 'X01',
  title: 'fencing token checks',
  severity: 'high',
  reads: ['the profile: fenceSource, checkedBy'],
  why: 'a paused holder can still write unless the resource rejects its stale fencing token',
  fix: 'send the fencing token with each write, make the resource reject smaller tokens, name the resource under checkedBy in the --profile file, and verify with `fencepost test`',
  weights: { efficiency: 'low' },
  judge: judgeDeclaredFences,
};

/**
 * Fails if a group has no fencing token or no resource that checks it. Undeclared locks are
 * unknown.
 */
export function judgeDeclaredFences(
  { locks }: AuditFacts,
  { groups = [], suggestedFence }: Limits,
): Judgement {
  const wanted = 'a fencing token, and a resource that checks it, for each lock group';
  const needing = groups.filter(({ purpose }) => purpose !== 'efficiency');
  const evidence = needing.map((group) => ({ command: 'the profile', value: declared(group) }));
  const sampled = valueOf(locks)?.locks ?? [];
  const faults = needing.flatMap((group) => {
    const members = sampled.filter(({ ref }) => groupOf(ref.name, groups) === group);
    const fault = faultOf(group, members);
    return fault === undefined ? [] : [`${namesOf(group)}: ${fault}`];
  });
  if (faults.length > 0) return { state: 'fail', found: faults.join('; '), wanted, evidence };
  const ownerless = sampled.find(({ ref }) => groupOf(ref.name, groups) === undefined);
  if (ownerless !== undefined || groups.length === 0) {
    const whose = ownerless === undefined ? 'any lock' : ownerless.ref.name;
    return {
      state: 'unknown',
      reason: `no --profile file states whether the protected resource checks the fencing token of ${whose}`,
      remedy: declaration(ownerless?.ref.name, suggestedFence),
      evidence,
    };
  }
  if (needing.length === 0) return notApplicable('all locks are declared to be for efficiency');
  const pass: Judgement = {
    state: 'pass',
    found: needing.map(declared).join('; '),
    wanted,
    evidence,
  };
  // A lock outside the sample may lack an optional fence.
  return needing.some((group) => group.fenceIsOptional) ? nothingSeen(locks, pass) : pass;
}

function faultOf(
  { fenceSource, checkedBy }: LockGroup,
  members: readonly LockSnapshot[],
): string | undefined {
  if (fenceSource === 'none') return 'no fence';
  // A fence from the resource's database is not visible on the lock server.
  const unfenced = members.find(({ fence }) => isUnfenced(fence));
  if (unfenced !== undefined && fenceSource !== 'sql-column') {
    return `the profile declares ${fenceSource}, but ${unfenced.ref.name} has no fence`;
  }
  return checkedBy === undefined ? 'no resource is declared to check the fencing token' : undefined;
}

function namesOf({ names }: LockGroup): string {
  return names.join(', ');
}

function declared(group: LockGroup): string {
  const { fenceSource, checkedBy } = group;
  return `${namesOf(group)}: ${fenceSource} checked by ${checkedBy ?? 'nothing'}`;
}
