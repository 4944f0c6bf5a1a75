/** Refuses a test whose lock another client holds on the user's server. */
import { GuardRefused } from '../../base/domain/errors.ts';
import type { LockEntry, LockStore } from '../../chaos/services/services.ts';
import type { OwnedEntry } from './attribution.ts';
import type { InstanceGrant, LockScope } from './grant.ts';

/** What a run knows about a record just before it forwards a request. */
export interface RecordUse {
  readonly record: string;
  readonly entries: readonly OwnedEntry[];
  /** The request may write the record. */
  readonly isWritten: boolean;
  readonly grants: readonly InstanceGrant[];
}

/**
 * A key without a lease may be data under the name of a queue, as Terraform's state is on etcd.
 * Only the program's requests show which of the two is its lock.
 */
export function mayBeDataOfQueue(store: LockStore, record: string, { expiry }: LockEntry): boolean {
  return expiry === 'never' && store.queueOf?.(record) !== undefined;
}

/** The entries of a record that may be the lock, and that no instance of this run has taken. */
function unownedLocks(scope: LockScope, { record, entries }: RecordUse): readonly LockEntry[] {
  const unowned = entries.filter(({ owner }) => owner === undefined);
  const isUsedByTest = unowned.length < entries.length;
  // All session locks of a database are read, and their names are mere numbers.
  return unowned.filter(({ expiry }) =>
    expiry === 'connection' ? isUsedByTest : scope.isLock(record, expiry !== 'never'),
  );
}

/**
 * A key that may be data under the name of a queue can be read at any time, and written once the
 * program has held that queue.
 * @throws {GuardRefused}
 */
export async function requireUnusedByOthers(
  store: LockStore,
  scope: LockScope,
  use: RecordUse,
): Promise<void> {
  const { record, isWritten, grants } = use;
  const isUsedAsData = (entry: LockEntry): boolean =>
    scope.provisional === true &&
    mayBeDataOfQueue(store, record, entry) &&
    (!isWritten || grants.some((grant) => grant.record === store.queueOf?.(record)));
  const held = unownedLocks(scope, use).filter((entry) => !isUsedAsData(entry));
  await requireNoOtherClient(store, record, held);
}

/**
 * @param entries those of a lock that no instance of this run has taken
 * @throws {GuardRefused} unless the test itself has created them all, as in `prepare` or `before`
 */
export async function requireNoOtherClient(
  store: LockStore,
  record: string,
  entries: readonly LockEntry[],
): Promise<void> {
  for (const entry of entries) {
    if ((await store.isOwn?.(record, entry)) === true) continue;
    throw new GuardRefused(`the lock ${store.nameOf(record)} is in use by another client`, {
      code: 'lock-in-use',
      hint: 'Stop the other client or use --lab. If fencepost detected the wrong lock, set lock.name in the application file.',
    });
  }
}
