/** What clients sent to the server about one lock during a sample. Pure. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Demand, Waiters } from './holder.ts';

/** One connection, or all the short connections of one host. */
export interface SampledClient {
  readonly address: Text;
  /** The name that the client gave when it connected. */
  readonly name?: Text | undefined;
  /** Its database session. */
  readonly session?: Text | undefined;
  /** Set if `address` is a host: how many connections it opened and closed. */
  readonly connections?: number | undefined;
  /**
   * - `attempts`: it tries to take the lock, and fails
   * - `reads`: it only reads the record, as a waiter, a holder or a dashboard can
   * - `renews`: it sets a new deadline
   * - `writes`: it changes the record in another way
   */
  readonly role: 'attempts' | 'reads' | 'renews' | 'writes';
  /** Without its arguments. */
  readonly command: string;
  readonly count: number;
  /** It sets the TTL after each failed attempt, and so keeps the lock from expiring. */
  readonly resetsTtl?: boolean | undefined;
  /** The server hides the values of its statement, which may be about another lock. */
  readonly isAmbiguous?: boolean | undefined;
}

export interface LockRequests {
  readonly sampledMs: number;
  /** Since the lock was last freed, the most frequent first. */
  readonly clients: readonly SampledClient[];
  /** The addresses that took the lock after it had been freed. */
  readonly takers?: readonly Text[] | undefined;
}

interface SampledLock {
  readonly waiters: Waiters;
  readonly requests?: LockRequests | undefined;
}

/** A single read is no retry. */
export function retryingClients(requests: LockRequests | undefined): readonly SampledClient[] {
  return (requests?.clients ?? []).filter(
    ({ role, count }) => role === 'attempts' || (role === 'reads' && count > 1),
  );
}

export function renewingClients(requests: LockRequests | undefined): readonly SampledClient[] {
  return (requests?.clients ?? []).filter(({ role }) => role === 'renews');
}

/** Clients were seen to fail to take this very lock. */
export function isContested({ requests }: Pick<SampledLock, 'requests'>): boolean {
  return retryingClients(requests).some(
    ({ role, isAmbiguous }) => role === 'attempts' && isAmbiguous !== true,
  );
}

export function withRequests<L extends SampledLock>(
  lock: L,
  requests: LockRequests | undefined,
): L {
  if (requests === undefined) return lock;
  return { ...lock, requests, waiters: sampledWaiters(lock.waiters, requests) };
}

/** A sample adds to the other signs of waiters. It replaces no queue that has some. */
export function sampledWaiters(waiters: Waiters, requests: LockRequests | undefined): Waiters {
  if (requests === undefined || hasQueued(waiters)) return waiters;
  const period = `a sample of ${formatDuration(requests.sampledMs)}`;
  const retrying = retryingClients(requests);
  if (retrying.length > 0)
    return { kind: 'unknown', reason: `seen in ${period}`, demand: demandOf(retrying) };
  if (waiters.kind !== 'unknown' || hasOtherSign(waiters.demand, requests)) return waiters;
  const reason = `no client was seen to ask for it in ${period}`;
  return { kind: 'unknown', reason, demand: { seen: 'nothing' } };
}

/** A client that only renews explains a TTL that is reset often. */
function hasOtherSign(demand: Demand | undefined, requests: LockRequests): boolean {
  if (demand?.seen === 'extensions') return renewingClients(requests).length === 0;
  return demand !== undefined && demand.seen !== 'nothing';
}

function hasQueued(waiters: Waiters): boolean {
  if (waiters.kind === 'unknown') return false;
  return (waiters.kind === 'exact' ? waiters.list.length : waiters.count) > 0;
}

function demandOf(retrying: readonly SampledClient[]): Demand {
  if (retrying.some(({ resetsTtl }) => resetsTtl)) return { seen: 'extensions' };
  const isAmbiguous = retrying.every((one) => one.isAmbiguous);
  return isAmbiguous ? { seen: 'requests', isAmbiguous } : { seen: 'requests' };
}
