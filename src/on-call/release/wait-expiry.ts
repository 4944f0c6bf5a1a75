/** Waits for a lease to expire. No guards apply, because nothing is deleted. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Backend } from '../../locks/backend.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { GuardRefused, LockChanged } from '../../base/domain/errors.ts';
import type { Lease } from '../../locks/model/lease.ts';
import type { LockDetail, LockRef } from '../../locks/model/lock.ts';
import { valueOf } from '../../base/domain/known.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import { isAcrossElection } from './deadline.ts';
import { requireExpected } from './expected-grant.ts';
import type { PlanRequest } from './plan.ts';
import { inspectAgain, inspectNamed, isAbsent, requirePrimary } from './presence.ts';

const marginMs = 2_000;
/** A cluster that keeps electing leaders lets no lease expire. */
const maxElections = 3;

export interface WaitedExpiry {
  readonly waitedMs: number;
  /** The next grant's token, or else the lock's state. */
  readonly now: string;
}

/**
 * Waits for the current grant to end, at most for its remaining lease. An etcd election resets
 * every lease, so the wait then starts again.
 * @throws {LockChanged} `lock-gone` if the lock is not held
 * @throws {GuardRefused} `still-held` if the lease never expires or was renewed
 */
export async function waitForExpiry(
  backend: Backend,
  request: PlanRequest,
  signal: AbortSignal,
  onProgress: (leftMs: number) => void,
): Promise<WaitedExpiry> {
  const { ref } = request;
  const first = await inspectHeld(backend, ref, signal);
  requireExpected(request, first);
  const startedAt = performance.now();
  const lease = watchedLease({ ...first, ref });
  if (lease.kind !== 'ttl') throw stillHeld(first, lease);
  let latest: Lease = lease;
  let awaited = { lease, endsAtMs: startedAt + lease.ttlMs };
  let elections = 0;
  while (performance.now() < awaited.endsAtMs + marginMs) {
    onProgress(Math.max(0, awaited.endsAtMs - performance.now()));
    await delay(Math.min(250, awaited.lease.ttlMs + 20), undefined, { signal });
    const now = await inspectAgain(backend, { ...first, ref }, signal);
    if (now === undefined || hasEnded(first, now, ref)) {
      return {
        waitedMs: performance.now() - startedAt,
        now: grantOrState(now),
      };
    }
    latest = watchedLease({ ...now, ref });
    if (latest.kind !== 'ttl' || !isAcrossElection(awaited.lease, latest)) continue;
    if (latest.epoch !== awaited.lease.epoch) elections += 1;
    if (elections > maxElections) throw keptByElections(first, elections);
    awaited = { lease: latest, endsAtMs: performance.now() + latest.ttlMs };
  }
  throw stillHeld(first, latest);
}

function keptByElections({ ref }: LockDetail, elections: number): GuardRefused {
  const why = `${elections} leader elections have reset its lease, which says nothing about the holder`;
  return new GuardRefused(`"${ref.name}" is still held: ${why}`, {
    code: 'still-held',
    hint: 'nothing was deleted; check the cluster with `fencepost audit`, and run this command again',
  });
}

async function inspectHeld(
  backend: Backend,
  ref: LockRef,
  signal: AbortSignal,
): Promise<LockDetail> {
  const lock = await inspectNamed(backend, ref, signal);
  if (lock === undefined || isAbsent(lock, ref.holder)) {
    requirePrimary(ref, lock?.server ?? (await backend.probe(signal)).server);
    const what = ref.holder === undefined ? 'the lock is free' : `${ref.holder} does not hold it`;
    throw new LockChanged(`"${ref.name}": ${what}`, {
      code: 'lock-gone',
      hint: 'nothing was deleted; check the lock with `fencepost show`',
    });
  }
  return lock;
}

function grantOrState(lock: LockDetail | undefined): string {
  return lock?.identity?.expect ?? lock?.state ?? 'free';
}

/** A new hold count or an additional reader changes the record, but does not end the grant. */
function hasEnded(first: LockDetail, now: LockDetail, { holder }: LockRef): boolean {
  if (isAbsent(now, holder)) return true;
  if (first.state === 'held' && holder === undefined && ['partial', 'split'].includes(now.state))
    return true;
  const owners =
    holder === undefined ? valueOf(first.holders)?.map(({ owner }) => owner) : [holder];
  if (owners?.every((owner) => isAbsent(now, owner)) === true) return true;
  return isNewGrant(first, now);
}

/** Successive grants can have the same owner value, or none. */
function isNewGrant(first: LockDetail, now: LockDetail): boolean {
  if (now.identity === undefined || now.identity.expect === first.identity?.expect) return false;
  if (first.fence.kind !== 'token' || now.fence.kind !== 'token')
    return first.holders.kind === 'unknown';
  const reentered = (valueOf(now.holders) ?? []).some(({ holds }) => holds > 1);
  return first.fence.token !== now.fence.token && !reentered;
}

function stillHeld(lock: LockDetail, lease: Lease): GuardRefused {
  const { why, next } = explainStillHeld(lease);
  return new GuardRefused(`"${lock.ref.name}" is still held: ${why}`, {
    code: 'still-held',
    hint: `nothing was deleted; ${next}`,
  });
}

function explainStillHeld(lease: Lease): { why: string; next: string } {
  const check = 'check whether the holder is alive with `fencepost show`';
  switch (lease.kind) {
    case 'ttl':
      return lease.ttlMs > 0
        ? {
            why: `its lease was extended and has ${formatDuration(lease.ttlMs)} left`,
            next: 'the holder is probably alive: let it finish, or stop its process and run this command again',
          }
        : { why: 'its lease has expired, but the record has not been removed', next: check };
    case 'session':
      return { why: 'it has no TTL and lasts as long as its session', next: check };
    case 'unknown':
      return { why: `its expiry is unknown: ${lease.reason}`, next: check };
    case 'never':
      return {
        why: 'it has no TTL and will not free itself',
        next: 'if the holder has stopped, plan a release without --wait-expiry',
      };
  }
}
