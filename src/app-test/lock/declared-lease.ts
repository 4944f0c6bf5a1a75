/**
 * `lock.lease`: the clients keep a deadline in the record, and its TTL only removes what they leave.
 * A lease begins when a read first shows the entry, or shows that it was written again.
 */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { TestedLock } from '../testbed/lock-service.ts';
import type { LockScope } from './grant.ts';
import type { LockEntry, LockStore } from '../../chaos/services/services.ts';
import { withOverrides } from '../../chaos/services/store-overrides.ts';

/** A client may count in whole seconds, so its deadline can be this much earlier or later. */
const roundingMs = 1000;

type DeclaredLease = Pick<TestedLock, 'declaredLeaseMs'>;

interface SeenEntry {
  readonly entry: LockEntry;
  readonly fromMs: number;
}

/** By record and ID. An entry that has lapsed can stay on the server beyond its run. */
const seenByStore = new WeakMap<LockStore, Map<string, ReadonlyMap<string, SeenEntry>>>();

/** The store for the tracker of a run. Records other than the lock keep their TTL. */
export function withDeclaredLease(
  { store, lock }: { readonly store: LockStore; readonly lock: DeclaredLease | undefined },
  scope: Pick<LockScope, 'isLock'>,
): LockStore {
  const leaseMs = lock?.declaredLeaseMs;
  if (leaseMs === undefined) return store;
  const seen = getOrInsert(seenByStore, store, () => new Map());
  const read = async (record: string): Promise<readonly LockEntry[]> => {
    const entries = await store.read(record);
    if (entries.some(({ expiry }) => !scope.isLock(record, expiry !== 'never'))) return entries;
    const nowMs = Date.now();
    const before = seen.get(record);
    const current = entries.map((entry): SeenEntry => {
      const last = before?.get(entry.id);
      return { entry, fromMs: last && !isRewritten(last.entry, entry) ? last.fromMs : nowMs };
    });
    if (current.length === 0) seen.delete(record);
    else seen.set(record, new Map(current.map((one) => [one.entry.id, one])));
    return current.flatMap(({ entry, fromMs }) => limited(entry, fromMs + leaseMs, nowMs));
  };
  return withOverrides(store, { read });
}

/** Another client may refresh the TTL of a key that has several entries, so their own content counts. */
function isRewritten(before: LockEntry, after: LockEntry): boolean {
  if (after.content !== undefined) return after.content !== before.content;
  if (after.value !== before.value) return true;
  return (after.expiresAtMs ?? after.ttlMs ?? 0) > (before.expiresAtMs ?? before.ttlMs ?? 0);
}

function limited(entry: LockEntry, endMs: number, nowMs: number): readonly LockEntry[] {
  const leftMs = endMs - nowMs;
  if (entry.waiting || entry.sessionId !== undefined || (entry.ttlMs ?? Infinity) <= leftMs)
    return [entry];
  if (leftMs < -roundingMs) return [];
  const expiry = entry.expiry === 'never' ? 'client' : entry.expiry;
  return [
    { ...entry, expiry, ttlMs: Math.max(0, leftMs), expiresAtMs: endMs, errorMs: roundingMs },
  ];
}
