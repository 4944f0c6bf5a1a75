/**
 * The DistributedLock (.NET) mutex: a string `<machine>_<pid>_<32 hex>` that identifies the
 * process. It is renewed every third of its lease. Waiters poll.
 * @see madelson/DistributedLock@3da3eaf RedisMutexPrimitive.cs, RedLockHelper.cs
 */
import type { OwnerPlace } from '../../../locks/model/holder.ts';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import { oneOfSeveral, stringLock } from './string-lock.ts';
import { everyThird } from '../../../locks/conventions/renewal.ts';

const handle = /^(.+)_(\d{1,10})_[0-9a-f]{32}$/;

/** The library uses one handle format for mutexes, read/write locks and semaphores. */
export function isHandle(value: Text): boolean {
  return value.length > 34 && handle.test(value);
}

/** Extracts the host and process ID from a handle. */
export function handlePlace(value: Text): Known<OwnerPlace> {
  const [, host, pid] = handle.exec(value) ?? [];
  return host === undefined
    ? unknown('the value does not match the selected lock format')
    : known({ host: parseText(host), pid: Number(pid), source: 'value' });
}

export const distributedLockMutex = stringLock({
  id: 'distributed-lock-mutex',
  title: 'DistributedLock mutex',
  shapeOnly: { confidence: 'high' },
  renewal: everyThird,
  recognises: '<name> → <machine>_<pid>_<32 hex>',
  fits: () => false,
  matches: (value) => (isHandle(value) ? 'high' : undefined),
  place: handlePlace,
  warnings: [oneOfSeveral],
});
