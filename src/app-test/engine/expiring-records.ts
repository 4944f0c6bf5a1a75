/**
 * Shortening a lease ages nothing else. A fencing counter or an idempotency key with a shorter TTL
 * would survive it, and protect the program as it cannot after a real pause.
 */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { LockStore } from '../../chaos/services/services.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { ignoreExpected } from '../../base/domain/errors.ts';
import { includesAll } from '../verdict/expired-keys.ts';
import type { TableName } from '../verdict/tables.ts';
import { readExpired } from './data-state.ts';
import type { Executor } from './executor.ts';

export interface ExpiryWait {
  readonly keys: readonly TableName[];
  readonly timeoutMs: number;
}

const expiryPollMs = 250;
const readsAtOnce = 100;

/** A record with the TTL of the lease is written, and so expires, a little later. */
const leaseFactor = 1.1;

/** Whether a record that it wrote with or after its acquire expires by the end of its lease. */
export async function hasExpiringRecord(
  trial: TrialExecutor,
  instance: InstanceName,
  leftMs: number,
): Promise<boolean> {
  const exchanges = trial.exchangesOf(instance);
  const acquireAt = exchanges.findLastIndex(({ lockEffect }) => lockEffect === 'acquire');
  if (acquireAt === -1) return false;
  const writes = exchanges.slice(acquireAt).filter(({ request }) => request.effect === 'write');
  const locks = trial.tracker.recordsOf(instance);
  for (const [channel, { store }] of trial.testbed.services) {
    if (store === undefined) continue;
    const written = writes
      .flatMap((one) => (one.channel === channel ? (one.request.records ?? []) : []))
      .filter((record) => !locks.includes(record));
    if (await anyExpiresWithin(store, [...new Set(written)], leftMs * leaseFactor)) return true;
  }
  return false;
}

async function anyExpiresWithin(
  store: LockStore,
  records: readonly string[],
  timeMs: number,
): Promise<boolean> {
  for (let at = 0; at < records.length; at += readsAtOnce) {
    const batch = records.slice(at, at + readsAtOnce);
    const results = await Promise.all(batch.map((one) => expiresWithin(store, one, timeMs)));
    if (results.includes(true)) return true;
  }
  return false;
}

/** The records of a session end with it, also when it is shortened. */
async function expiresWithin(store: LockStore, record: string, timeMs: number): Promise<boolean> {
  // The account of the user's own dependency may not be allowed to read it.
  const entries = (await store.read(record).catch(ignoreExpected)) ?? [];
  return entries.some(
    (entry) =>
      entry.sessionId === undefined &&
      (entry.ttlMs ?? Infinity) <= timeMs &&
      store.kindOf?.(record, entry) !== 'auxiliary',
  );
}

/** @returns all keys that have expired by the end of the wait */
export async function awaitExpiry(
  executor: Executor,
  { keys, timeoutMs }: ExpiryWait,
): Promise<readonly TableName[]> {
  const read = async (): Promise<readonly TableName[]> => (await readExpired(executor)) ?? [];
  await executor.waitFor(async () => includesAll(await read(), keys), timeoutMs, expiryPollMs);
  return read();
}
