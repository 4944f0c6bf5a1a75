/** A hold on a lock record, and the records that count as the lock. */
import { hostname } from 'node:os';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { LockEntry } from '../../chaos/services/services.ts';

/** The time during which an instance held a record. */
export interface InstanceGrant {
  readonly record: string;
  readonly owner: InstanceName;
  readonly fromMs: number;
  /** The request that created the owner's entry. */
  readonly acquiredBy: Exchange | undefined;
  /** As it was first read. */
  readonly entry: LockEntry;
  /** Its owner changed other data meanwhile. */
  guardsWork: boolean;
  toMs?: number;
  releasedBy?: Exchange | undefined;
  /** A request of the other instance removed or replaced it. */
  taken?: true;
  /** Undefined while it has no expiry, or one of unknown length. */
  leaseMs?: number | undefined;
  /** The longest time to live that a renewal gave it. */
  renewedMs?: number;
}

/** Selects the records to follow. */
export interface LockScope {
  /** Read around every request, because a script may use a key that it does not declare. */
  readonly records: readonly string[];
  includes(record: string): boolean;
  /** Whether a queue of the lock lies under this prefix. */
  hasQueueUnder?(prefix: string): boolean;
  /** Until the lock is identified, `includes` accepts everything and this is a guess. */
  isLock(record: string, expires: boolean): boolean;
  /** The lock is not identified yet. */
  readonly provisional?: boolean;
  /** A script may create the lock under a name that it builds. */
  readonly undeclared?: boolean;
  /** The records may be no lock at all, so nothing that happens to them is a violation. */
  readonly guessed?: boolean;
}

export function expires({ entry, leaseMs }: InstanceGrant): boolean {
  return leaseMs !== undefined || entry.expiry !== 'never';
}

export function isOwnedByHost({ entry: { value, values } }: InstanceGrant): boolean {
  return (value ?? values?.at(-1)) === hostname();
}

/** Whether it was taken outside all of `others`, guarded a write, and was released. */
export function guardsOwnWork(grant: InstanceGrant, others: readonly InstanceGrant[]): boolean {
  const isNested = others.some(
    ({ fromMs, toMs = Infinity }) => fromMs < grant.fromMs && grant.fromMs < toMs,
  );
  return grant.guardsWork && grant.releasedBy !== undefined && !isNested;
}

/** Whether a completed request changed data while its instance had this grant. */
export function isWorkUnder({ owner, record, fromMs }: InstanceGrant, exchange: Exchange): boolean {
  const { instance, reply, sentMs = 0 } = exchange;
  const isUnder = instance === owner && sentMs >= fromMs;
  return isUnder && reply?.status === 'accepted' && changesData(exchange, record);
}

/** Whether a request was sent to the server that has the lock. */
export function reachedLockServer({ channel, tableUse, isAtLockServer }: Exchange): boolean {
  return channel === lockChannel || (tableUse ?? isAtLockServer) !== undefined;
}

function changesData(exchange: Exchange, lock: string): boolean {
  const { request, tableUse } = exchange;
  const writes = request.effect === 'write' && !request.transactional && !request.setup;
  // A GET may have side effects.
  if (!reachedLockServer(exchange)) return writes || request.http !== undefined;
  return writes && (tableUse?.business ?? request.records?.some((one) => one !== lock) ?? false);
}

export function actorOf({ owner, acquiredBy }: InstanceGrant): InstanceName {
  return acquiredBy?.actor ?? owner;
}

export function joinScopes(scopes: readonly LockScope[]): LockScope {
  return {
    records: [...new Set(scopes.flatMap(({ records }) => records))],
    includes: (record) => scopes.some((scope) => scope.includes(record)),
    hasQueueUnder: (prefix) => scopes.some((scope) => scope.hasQueueUnder?.(prefix)),
    isLock: (record, expires) => scopes.some((scope) => scope.isLock(record, expires)),
    undeclared: scopes.some(({ undeclared }) => undeclared),
    guessed: scopes.some(({ guessed }) => guessed),
  };
}
