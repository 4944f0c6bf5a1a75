/** Compares the holders of a lock at two reads: who left, who came, and how a hold ended. */
import { valueOf } from '../../base/domain/known.ts';
import type { FencingToken } from '../../locks/model/fence.ts';
import type { Holder } from '../../locks/model/holder.ts';
import { hasLapsed, serverToken } from '../../locks/model/lock-now.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import { tokenOf } from './fence-track.ts';
import type { Observation, Track, Writes } from './observation.ts';

/**
 * How a hold ended, inferred from its remaining TTL. `before-its-lease`: released or deleted,
 * because it could not have expired. `lease-may-have-ended`: it may also have expired.
 */
export type Ended = 'before-its-lease' | 'lease-may-have-ended' | 'unknown';

interface HoldEnd {
  readonly ended: Ended;
  /** The server reported no write until the lease ran out. */
  readonly expired?: true | undefined;
}

export type GrantNews =
  | {
      readonly kind: 'taken';
      readonly owner: Text;
      readonly fence: FencingToken | undefined;
      /** Another owner, which held the lock less than a second earlier. */
      readonly oldOwner?: Text | undefined;
    }
  /** A new grant to the same owner. */
  | {
      readonly kind: 'retaken';
      readonly owner: Text;
      readonly fence: FencingToken | undefined;
      readonly oldFence: FencingToken | undefined;
    }
  /** Writes left the same record. It cannot show whether this is a new grant. */
  | { readonly kind: 'rewritten'; readonly owner: Text; readonly writes: number }
  | (HoldEnd & {
      readonly kind: 'handed-over';
      readonly oldOwner: Text;
      readonly oldFence: FencingToken | undefined;
      readonly owner: Text;
      readonly fence: FencingToken | undefined;
    })
  | (HoldEnd & {
      readonly kind: 'freed';
      readonly oldOwner: Text;
      readonly oldFence: FencingToken | undefined;
    });

/** Reports every holder of a deleted record as freed. */
export function goneNews(track: Track, poll: Observation): readonly GrantNews[] {
  return holdersOf(track.snapshot).map((one) =>
    freed(track.snapshot, one, endOf(track, one, poll)),
  );
}

export function taken(lock: LockSnapshot, holder: Holder, oldOwner?: Text): GrantNews {
  return { kind: 'taken', owner: holder.owner, fence: holderToken(lock, holder), oldOwner };
}

function freed(lock: LockSnapshot, holder: Holder, end: HoldEnd): GrantNews {
  return { kind: 'freed', oldOwner: holder.owner, oldFence: holderToken(lock, holder), ...end };
}

/** A snapshot has only the first holder's token. */
function holderToken(lock: LockSnapshot, holder: Holder): FencingToken | undefined {
  return valueOf(lock.holders)?.[0] === holder ? tokenOf(lock) : undefined;
}

export function grantNews(
  before: Track,
  lock: LockSnapshot,
  poll: Observation,
): readonly GrantNews[] {
  const [was, is] = [before.snapshot.holders, lock.holders];
  if (was.kind === 'unknown' || is.kind === 'unknown') return [];
  const [old, now] = [holdersOf(before.snapshot), holdersOf(lock)];
  const [from, to] = [old[0], now[0]];
  if (isOnly(old, lock) && isOnly(now, lock) && from !== undefined && to !== undefined) {
    return successor(before, lock, poll, from, to);
  }
  const [had, has] = [new Set(old.map(holderKey)), new Set(now.map(holderKey))];
  // A holder missing from a partial list may still hold the lock.
  const left = is.kind === 'known' ? old.filter((one) => !has.has(holderKey(one))) : [];
  const came = was.kind === 'known' ? now.filter((one) => !had.has(holderKey(one))) : [];
  return [
    ...left.map((one) => freed(before.snapshot, one, endOf(before, one, poll))),
    ...came.map((one) => taken(lock, one)),
  ];
}

function successor(
  before: Track,
  lock: LockSnapshot,
  poll: Observation,
  from: Holder,
  to: Holder,
): readonly GrantNews[] {
  const { owner } = to;
  const [oldFence, fence] = [tokenOf(before.snapshot), tokenOf(lock)];
  if (isSameServerGrant(before.snapshot, lock)) return [];
  if (from.owner !== owner) {
    const end = endOf(before, from, poll);
    return [{ kind: 'handed-over', oldOwner: from.owner, oldFence, owner, fence, ...end }];
  }
  const tokens = oldFence !== undefined && fence !== undefined;
  const another = tokens ? oldFence !== fence : from.record !== to.record;
  if (another) return [{ kind: 'retaken', owner, fence, oldFence }];
  // A token or a grant time in the record would have changed with a new grant.
  const writes = writesTo(lock, poll);
  const hasToken = (fence ?? writes?.laterCounter) !== undefined;
  if (hasToken || lock.heldForMs.kind === 'known' || from.holds !== to.holds) return [];
  return rewritten(lock, owner, writes);
}

/** A holder can change its value, as the leader of an etcd election does to proclaim a new one. */
function isSameServerGrant(before: LockSnapshot, now: LockSnapshot): boolean {
  const [token, session] = [serverToken(now), sessionOf(now)];
  if (token === undefined || session === undefined) return false;
  return token === serverToken(before) && session === sessionOf(before);
}

function sessionOf({ lease }: LockSnapshot): Text | undefined {
  if (lease.kind === 'session') return lease.sessionId;
  return lease.kind === 'ttl' ? lease.id : undefined;
}

function rewritten(
  lock: LockSnapshot,
  owner: Text,
  writes: Writes | undefined,
): readonly GrantNews[] {
  // Redis can report an unlock and a lock as one write. Only a lease or a waiter explains that otherwise.
  const explained = lock.lease.kind === 'never' && lock.helpers.length === 0 ? 0 : 1;
  if (writes === undefined || writes.between === 0 || writes.count <= explained) return [];
  return [{ kind: 'rewritten', owner, writes: writes.count }];
}

/** Undefined if the lock is not tracked, or if reports may have been lost. */
function writesTo({ ref }: LockSnapshot, { gap, writes }: Observation): Writes | undefined {
  return gap === undefined ? writes?.get(ref.name) : undefined;
}

/** Only an exclusive lock has successive grants. */
function isOnly(holders: readonly Holder[], lock: LockSnapshot): boolean {
  return holders.length === 1 && lock.mode === 'exclusive';
}

function holderKey(holder: Holder): string {
  return `${holder.owner}\n${holder.record ?? ''}`;
}

/** Omits holders whose lease has ended, and lists a writer that also reads only once. */
export function holdersOf(lock: LockSnapshot): readonly Holder[] {
  const all = valueOf(lock.holders) ?? [];
  if (all.length < 2) return all;
  const keys = new Set<string>();
  return all.filter((one) => {
    if (hasLapsed(one.lease, lock) || keys.has(holderKey(one))) return false;
    keys.add(holderKey(one));
    return true;
  });
}

/** Allowance for error in a reported TTL, in addition to the time between polls. */
const slackMs = 1000;

/** A report that may have waited longer than this to be read does not show when a lock ended. */
const maxReportDelayMs = 100;

function endOf(before: Track, holder: Holder, poll: Observation): HoldEnd {
  const lease = holder.lease?.kind === 'ttl' ? holder.lease : before.snapshot.lease;
  if (lease.kind === 'never') return { ended: 'before-its-lease' };
  if (lease.kind !== 'ttl') return { ended: 'unknown' };
  const deadlineMs = before.startedMs + lease.ttlMs;
  const writes = writesTo(before.snapshot, poll);
  if (poll.endedMs + (writes === undefined ? slackMs : 0) < deadlineMs) {
    return { ended: 'before-its-lease' };
  }
  const hasExpired =
    writes !== undefined &&
    writes.latestMs >= deadlineMs &&
    writes.earliestMs + maxReportDelayMs >= before.endedMs + lease.ttlMs;
  return { ended: 'lease-may-have-ended', expired: hasExpired ? true : undefined };
}
