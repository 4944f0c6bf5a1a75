/** Adds the waiters that a server does not store with a lock, and that only an observation finds. */
import { expectedError, Interrupted } from '../../base/domain/errors.ts';
import { mayHideWaiters } from '../../locks/model/demand.ts';
import type { Waiters } from '../../locks/model/holder.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import type { LockDetail, LockSnapshot } from '../../locks/model/lock.ts';
import { sampledWaiters } from '../../locks/model/requests.ts';
import type { Backend } from '../../locks/backend.ts';
import { inspectAgain } from './presence.ts';

export type ObserveOption = number | 'auto' | 'off';

const defaultPeriodMs = 3000;

export function periodMsOf(observe: ObserveOption): number {
  if (observe === 'off') return 0;
  return observe === 'auto' ? defaultPeriodMs : observe;
}

/** @returns the waiters of each lock, in order. After a failure, they are those that were listed. */
export async function observeWaiters(
  backend: Backend,
  locks: readonly LockSnapshot[],
  observe: ObserveOption,
  signal: AbortSignal,
): Promise<readonly Waiters[]> {
  const found = locks.some(mayHideWaiters)
    ? await backend.findWaiters?.(locks, periodMsOf(observe), signal).catch(expectedError)
    : undefined;
  if (found instanceof Interrupted) throw found;
  if (found === undefined || found instanceof Error) return locks.map((one) => one.waiters);
  return found.map((waiters, at) => sampledWaiters(waiters, locks[at]?.requests));
}

/** Looks for the waiters of one lock while its lease is watched, and stops if the grant ends. */
export async function sampleWithWaiters(
  backend: Backend,
  lock: LockSnapshot,
  observe: ObserveOption,
  signal: AbortSignal,
  watchLease: () => Promise<RenewalSample | undefined>,
): Promise<{ readonly sample: RenewalSample | undefined; readonly waiters: Waiters }> {
  const ended = new AbortController();
  const search = observeWaiters(backend, [lock], observe, AbortSignal.any([signal, ended.signal]));
  // An interruption is reported below, or by `watchLease`.
  search.catch(() => undefined);
  try {
    const sample = await watchLease();
    const hasEnded = ['gone', 'changed-hands', 'discarded'].includes(sample?.outcome ?? '');
    const [waiters = lock.waiters] = hasEnded ? [] : await search;
    return { sample, waiters };
  } finally {
    ended.abort();
  }
}

/**
 * Reads the queue again after an observation, because its waiters may have renewed their leases.
 * @param lock as it was counted down to the present
 */
export async function withCurrentQueue(
  backend: Backend,
  lock: LockDetail,
  sample: RenewalSample | undefined,
  signal: AbortSignal,
): Promise<LockDetail> {
  const { waiters } = lock;
  if (sample === undefined || waiters.kind !== 'exact') return lock;
  if (!waiters.list.some(({ lease }) => lease?.kind === 'ttl')) return lock;
  const now = await inspectAgain(backend, lock, signal).catch(expectedError);
  if (now instanceof Interrupted) throw now;
  if (
    !(now instanceof Error) &&
    now !== undefined &&
    now.identity?.expect === lock.identity?.expect
  )
    return { ...lock, waiters: now.waiters };
  const lease = { kind: 'unknown', reason: 'it was not read after the observation' } as const;
  return { ...lock, waiters: { ...waiters, list: waiters.list.map((one) => ({ ...one, lease })) } };
}
