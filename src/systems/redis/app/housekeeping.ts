/** Keys that a library uses for itself. They are neither the program's lock nor its data. */

/** Celery, RQ and BullMQ take these locks to tidy their queues. */
const maintenanceLock = /(?:^|:)unacked_mutex$|^rq:clean_registries:|:stalled-check$/;

export function isMaintenanceLock(key: string): boolean {
  return maintenanceLock.test(key);
}

/** Redisson stores the result of an unlock here, in case it retries, and then deletes it. */
export function isHelperKey(key: string): boolean {
  return key.startsWith('redisson_unlock_latch:');
}

/** Whether the command does nothing but the library's own bookkeeping. */
export function isHousekeeping(command: string, keys: readonly string[]): boolean {
  // Redisson detects a Cluster by calling a script with keys of two slots.
  if (command === 'eval' && keys.join(' ') === 'test1 test2') return true;
  return keys.length > 0 && keys.every(isHelperKey);
}
