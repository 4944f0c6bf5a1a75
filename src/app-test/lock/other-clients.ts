/** Refuses a test whose lock another client holds on the user's server. */
import { GuardRefused } from '../../base/domain/errors.ts';
import type { LockEntry, LockStore } from '../../chaos/services/services.ts';
import type { OwnedEntry } from './attribution.ts';
import type { LockScope } from './grant.ts';

/** The entries of a record that may be the lock, and that no instance of this run has taken. */
export function unownedLocks(
  scope: LockScope,
  record: string,
  entries: readonly OwnedEntry[],
): readonly LockEntry[] {
  const unowned = entries.filter(({ owner }) => owner === undefined);
  const isUsedByTest = unowned.length < entries.length;
  // All session locks of a database are read, and their names are mere numbers.
  return unowned.filter(({ expiry }) =>
    expiry === 'connection' ? isUsedByTest : scope.isLock(record, expiry !== 'never'),
  );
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
