/** Reads a renewed lease again, because the search for waiters or a job can outlast its observation. */
import { expectedError, Interrupted } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import { changedHands, gone } from '../../locks/lease-sampler.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import type { ReadTime } from '../../locks/model/renewal.ts';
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
  const fromMs = performance.now();
  if (sample === undefined || !isStale(sample, fromMs)) return sample;
  const now = await inspectAgain(backend, lock, signal).catch(expectedError);
  const toMs = performance.now();
  if (now instanceof Interrupted) throw now;
  if (now instanceof Error) return sample;
  if (now === undefined || isAbsent(now, undefined)) return { ...sample, ...gone };
  return withReading(sample, lock, now, { fromMs, toMs });
}

function isStale({ outcome, observations }: RenewalSample, nowMs: number): boolean {
  const last = observations.at(-1);
  return outcome === 'renewed' && last?.ttlMs !== undefined && nowMs - last.atMs >= maxAgeMs;
}

function watchedOwner({ ref, holders }: LockDetail): Text | undefined {
  return ref.holder ?? valueOf(holders)?.[0]?.owner;
}

function withReading(
  sample: RenewalSample,
  lock: LockDetail,
  now: LockDetail,
  read: ReadTime,
): RenewalSample {
  if (isAbsent(now, watchedOwner(lock))) return { ...sample, ...changedHands };
  const last = sample.observations.at(-1);
  const [first, lease] = [watchedLease(lock), watchedLease(now)];
  if (last?.ttlMs === undefined || first.kind !== 'ttl' || lease.kind !== 'ttl') return sample;
  const move = leaseMove({ ...first, ttlMs: last.ttlMs }, last.atMs, lease, read);
  return {
    ...sample,
    observations: [...sample.observations, { ...last, atMs: read.toMs, ttlMs: lease.ttlMs }],
    lastRenewal:
      move?.kind === 'renewed'
        ? { ...sample.lastRenewal, afterMs: last.atMs, beforeMs: read.toMs }
        : sample.lastRenewal,
  };
}
