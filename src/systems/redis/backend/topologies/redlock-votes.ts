/** Counts the servers on which each owner has a copy of a Redlock. Pure. */
import type { Holder } from '../../../../locks/model/holder.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import type { Lease } from '../../../../locks/model/lease.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import type { Text } from '../../../../base/domain/text.ts';

export interface Copy {
  readonly endpoint: string;
  readonly lock: LockSnapshot;
}

/** One owner and its copies, at most one per server. */
export interface Vote {
  /** Undefined if the record names no owner. */
  readonly holder: Holder | undefined;
  readonly copies: readonly (Copy & { readonly lease: Lease })[];
}

export function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

/** Sorted by the number of copies, highest first. */
export function countVotes(copies: readonly Copy[]): readonly Vote[] {
  const votes = new Map<string, Vote>();
  for (const { endpoint, lock } of copies) {
    for (const [id, holder] of votersOf(lock)) {
      const vote = votes.get(id) ?? { holder, copies: [] };
      const copy = { endpoint, lock, lease: holder?.lease ?? lock.lease };
      votes.set(id, { ...vote, copies: [...vote.copies, copy] });
    }
  }
  return [...votes.values()].sort((a, b) => b.copies.length - a.copies.length);
}

function votersOf({ holders, identity }: LockSnapshot): ReadonlyMap<string, Holder | undefined> {
  const named = valueOf(holders);
  if (named === undefined) return new Map([[`record ${identity?.expect ?? ''}`, undefined]]);
  return new Map(named.map((holder) => [`owner ${holder.owner}`, holder]));
}

/** The owner that a release applies to. Undefined if the operator has to choose. */
export function selectVote(
  votes: readonly Vote[],
  majority: number,
  named: Text | undefined,
): Vote | undefined {
  if (named !== undefined) return votes.find(({ holder }) => holder?.owner === named);
  const [first, second] = votes;
  if (first === undefined || second === undefined) return first;
  const alone = first.copies.every(({ lock }) => votersOf(lock).size === 1);
  return first.copies.length >= majority && alone ? first : undefined;
}

/** The time until the owner loses its majority. Without a majority, until its last copy expires. */
export function leaseOfVote({ copies }: Vote, majority: number): Lease {
  return nthLongest(
    copies.map(({ lease }) => lease),
    copies.length >= majority ? majority : 1,
  );
}

export function nthLongest(leases: readonly Lease[], n: number): Lease {
  const ttlMs = (lease: Lease): number => (lease.kind === 'ttl' ? lease.ttlMs : Number.MAX_VALUE);
  return (
    leases.find(({ kind }) => kind === 'unknown') ??
    [...leases].sort((a, b) => ttlMs(b) - ttlMs(a))[n - 1] ?? {
      kind: 'unknown',
      reason: 'the lock is free',
    }
  );
}
