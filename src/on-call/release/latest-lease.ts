/** Reads a renewed lease again, because the search for waiters or a job can outlast its observation. */
import { expectedError, Interrupted } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Backend } from '../../locks/backend.ts';
import { changedHands, gone } from '../../locks/lease-sampler.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import { leaseMove } from './deadline.ts';
import { inspectAgain, isAbsent } from './presence.ts';

/** A more recent reading is only counted down. */
const maxAgeMs = 250;

/** Returns the sample with a current reading, or with the end of the grant if that has ended since. */
export async function withLatestLease(
  backend: Backend,
  lock: LockDetail,
  sample: RenewalSample | undefined,
  signal: AbortSignal,
): Promise<RenewalSample | undefined> {
  const last = sample?.observations.at(-1);
  const fromMs = performance.now();
  if (sample?.outcome !== 'renewed' || last?.ttlMs === undefined || fromMs - last.atMs < maxAgeMs)
    return sample;
  const now = await inspectAgain(backend, lock, signal).catch(expectedError);
  const toMs = performance.now();
  if (now instanceof Interrupted) throw now;
  if (now instanceof Error) return sample;
  if (now === undefined || isAbsent(now, undefined)) return { ...sample, ...gone };
  const owner = lock.ref.holder ?? valueOf(lock.holders)?.[0]?.owner;
  if (isAbsent(now, owner)) return { ...sample, ...changedHands };
  const [first, lease] = [watchedLease(lock), watchedLease(now)];
  if (first.kind !== 'ttl' || lease.kind !== 'ttl') return sample;
  const move = leaseMove({ ...first, ttlMs: last.ttlMs }, last.atMs, lease, { fromMs, toMs });
  return {
    ...sample,
    observations: [...sample.observations, { ...last, atMs: toMs, ttlMs: lease.ttlMs }],
    lastRenewal:
      move?.kind === 'renewed'
        ? { ...sample.lastRenewal, afterMs: last.atMs, beforeMs: toMs }
        : sample.lastRenewal,
  };
}
