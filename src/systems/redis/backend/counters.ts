/** Finds the counters that have a lock's name, while the lock itself is at another key. */
import type { Text } from '../../../base/domain/text.ts';
import type { RedisConvention, RedisRecord } from '../conventions/types.ts';
import type { RedisConventions } from '../conventions/recognize.ts';

interface CountedLock {
  readonly key: Text;
  readonly convention: RedisConvention;
}

/** The locks that this record would belong to, if they exist. */
export function countedLocks(record: RedisRecord, { all }: RedisConventions): CountedLock[] {
  return all.flatMap((convention) =>
    convention.keyOf !== undefined && convention.isCounter?.(record) === true
      ? [{ key: convention.keyOf(record.key), convention }]
      : [],
  );
}

/** Whether the record is the counter of one of the `others`. */
export function isCounterOf(
  record: RedisRecord,
  others: ReadonlyMap<Text, RedisRecord>,
  conventions: RedisConventions,
): boolean {
  return countedLocks(record, conventions).some(({ key, convention }) => {
    const lock = others.get(key);
    return lock !== undefined && (convention.matches(lock) ?? 'low') !== 'low';
  });
}
