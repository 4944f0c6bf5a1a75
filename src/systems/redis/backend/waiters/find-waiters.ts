/** Finds the waiters of locks whose library stores no queue: clients that poll, block or subscribe. */
import { amount } from '../../../../base/domain/amount.ts';
import { formatDuration } from '../../../../base/domain/duration.ts';
import { isPolled, type Demand, type Waiters } from '../../../../locks/model/holder.ts';
import { mayHideWaiters } from '../../../../locks/model/demand.ts';
import { ttlMsOf } from '../../../../locks/model/lock-now.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import { shortened, type Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command } from '../../client/connection.ts';
import { minPeriodMs, watchAccesses, type KeyAccesses } from './accesses.ts';
import {
  clientsOfEach,
  findSleepers,
  type ServerClients,
  storedLock,
  type Sleepers,
  type StoredLock,
  type WaiterContext,
} from './sleepers.ts';
import { withTraffic, type Traffic } from './traffic.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { isSharedInteger } from '../idle-time.ts';

/** See `Backend.findWaiters`. */
export async function findWaiters(
  context: WaiterContext,
  locks: readonly LockSnapshot[],
  forMs: number,
): Promise<readonly Waiters[]> {
  const stored = locks.map((lock) => storedLock(lock, context.conventions));
  const watched = forMs < minPeriodMs ? [] : stored.filter(canWatch);
  const { pollers, clients } = await findPollers(context, watched, forMs);
  const sleepers = await findSleepers(context, stored, clients);
  return stored.map((one, at) => waitersOf(one, sleepers[at], pollers.get(one)));
}

/** The holders of a shared key access it too, and waiters do not ask a replica. */
function canWatch({ lock, convention }: StoredLock): boolean {
  return (
    mayHideWaiters(lock) &&
    (convention.grantOf ?? convention.fieldLocks ?? lock.server.replicaOf) === undefined
  );
}

type UncountedWaiters = Waiters & { readonly kind: 'unknown' };

function waitersOf(
  { lock }: StoredLock,
  sleepers: Sleepers | undefined,
  pollers: UncountedWaiters | undefined,
): Waiters {
  const { waiters } = lock;
  if (sleepers === undefined || !mayHideWaiters(lock)) return waiters;
  const sign = signOfWaiters(sleepers, pollers);
  if (sign !== undefined || waiters.kind !== 'unknown') return sign ?? waiters;
  return absenceOf(sleepers) ?? pollers ?? waiters;
}

/** The most definite one. */
function signOfWaiters(sleepers: Sleepers, pollers: Waiters | undefined): Waiters | undefined {
  if (sleepers.subscribers > 0) return subscribedWaiters(sleepers);
  const blocked = blockedWaiters(sleepers);
  const requests = pollers !== undefined && isPolled(pollers) ? pollers : undefined;
  return blocked?.demand?.isAmbiguous === true ? (requests ?? blocked) : (blocked ?? requests);
}

/** What it means that no sleeper was found. */
function absenceOf({ list, isAnyBlocked, problem }: Sleepers): Waiters | undefined {
  if (problem?.kind === 'unknown') return problem;
  return list === undefined || isAnyBlocked
    ? undefined
    : { kind: 'count', count: 0, source: 'no client is blocked on a list' };
}

function subscribedWaiters({ channels, subscribers, uncounted }: Sleepers): Waiters {
  const source = `subscribers of ${shortened(channels.join(', '), 300)}`;
  if (uncounted?.kind !== 'unknown') return { kind: 'count', count: subscribers, source };
  return {
    ...uncounted,
    reason: `there are ${source}, but ${uncounted.reason}`,
    demand: { seen: 'subscribers' },
  };
}

function blockedWaiters({ list, blocked }: Sleepers): UncountedWaiters | undefined {
  if (list === undefined || blocked === undefined) return undefined;
  const { count, isAmbiguous } = blocked;
  return seen(
    { seen: 'blocked-clients', count, isAmbiguous },
    `${amount(count, 'client')} may be blocked on ${list.key}, but Redis reports only the length of a list's name`,
  );
}

function seen(demand: Demand, reason: string): UncountedWaiters {
  return { kind: 'unknown', reason, demand };
}

interface PollerSearch {
  readonly pollers: ReadonlyMap<StoredLock, UncountedWaiters | undefined>;
  /** At the end of the search. */
  readonly clients: ServerClients;
}

async function findPollers(
  context: WaiterContext,
  locks: readonly StoredLock[],
  forMs: number,
): Promise<PollerSearch> {
  if (locks.length === 0) return { pollers: new Map(), clients: await clientsOfEach(context) };
  const { sender, servers, signal } = context;
  const keys = locks.map(({ key }) => key);
  const [accesses, traffic, clients] = await withTraffic(servers, signal, () =>
    watchAccesses(sender, keys, forMs, signal),
  );
  const shared = await withSharedValue(
    context,
    locks.filter(({ key }) => accesses.get(key)?.isAccessed),
  );
  const pollers = new Map(
    locks.map((one) => {
      const ofKey = accesses.get(one.key);
      const facts = { ...traffic, forMs, isShared: shared.has(one.key) };
      return [one, ofKey && pollersOf(one.lock, ofKey, facts)];
    }),
  );
  return { pollers, clients };
}

/** Libraries renew after a third of their lease, or later. */
const minRenewalFraction = 1 / 4;

function isExtendedEarly(lock: LockSnapshot, extensions: number, forMs: number): boolean {
  if (extensions < 2) return false;
  const maxIntervalMs = forMs / (extensions - 1);
  return maxIntervalMs < minRenewalFraction * (ttlMsOf(lock) ?? 0);
}

function pollersOf(
  lock: LockSnapshot,
  { isAccessed, extensions, problem }: KeyAccesses,
  facts: Traffic & { readonly forMs: number; readonly isShared: boolean },
): UncountedWaiters | undefined {
  if (facts.hasSetnx && isExtendedEarly(lock, extensions, facts.forMs))
    return seen(
      { seen: 'extensions', isAmbiguous: true },
      'the TTL is reset long before it runs out, by the holder or by a waiter that sends EXPIRE after a failed SETNX',
    );
  if (problem?.kind === 'unknown') return problem;
  if (isAccessed === undefined) return undefined;
  if (!isAccessed)
    return seen(
      { seen: 'nothing' },
      `no client was seen to ask for the key in ${formatDuration(facts.forMs)}; one that retries less often, or only with EXISTS, leaves no trace`,
    );
  if (facts.hasOtherInspector)
    return {
      kind: 'unknown',
      reason: 'another fencepost reads this server, and its reads look like those of a waiter',
      remedy: 'on Redis 7.2 or later, grant +client|no-touch',
    };
  return facts.isShared
    ? seen(
        { seen: 'requests', isAmbiguous: true },
        'a client asks for this key, or for another one that holds the same number',
      )
    : seen({ seen: 'requests' }, 'a client asks for the key without renewing it');
}

/** The keys whose value is an object that other keys share, along with its idle time. */
async function withSharedValue(
  { sender, signal }: WaiterContext,
  locks: readonly StoredLock[],
): Promise<ReadonlySet<Text>> {
  const keys = locks
    .filter(({ lock }) => isSharedInteger(valueOf(lock.holders)?.[0]?.owner ?? '1'))
    .map(({ key }) => key);
  if (keys.length === 0) return new Set();
  const commands = keys.map((key): Command => ['OBJECT', 'REFCOUNT', textToBuffer(key)]);
  const counts = await sender.sendAll(commands, { signal });
  return new Set(keys.filter((_, at) => counts[at] !== 1));
}
