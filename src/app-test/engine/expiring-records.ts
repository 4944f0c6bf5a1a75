/**
 * Shortening a lease ages nothing else. A fencing counter or an idempotency key with a shorter TTL
 * would survive it, and protect the program as it cannot after a real pause.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { LockStore, RecordKind } from '../../chaos/services/services.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { ignoreExpected } from '../../base/domain/errors.ts';
import { includesAll } from '../verdict/expired-keys.ts';
import type { TableName } from '../verdict/tables.ts';
import type { Exchange } from '../traffic/trace.ts';
import { rowPrecisionMs } from '../testbed/timing.ts';
import { readExpired } from './data-state.ts';
import type { Executor } from './executor.ts';

export interface ExpiryWait {
  readonly keys: readonly TableName[];
  readonly timeoutMs: number;
  /** The wait lasts as long as a real pause of this length, whatever expires. */
  readonly pausedMs?: number | undefined;
}

interface ExpiringEntry {
  readonly ttlMs: number;
  readonly sessionId: bigint | undefined;
  readonly kind: RecordKind;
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
  const entries = await expiringEntries(trial, instance, exchanges.slice(acquireAt));
  // The records of a session end with it, also when it is shortened.
  return entries.some(
    ({ ttlMs, sessionId, kind }) =>
      sessionId === undefined && ttlMs <= leftMs * leaseFactor && kind !== 'auxiliary',
  );
}

/** What these requests of an instance wrote with a TTL, other than its locks. */
export async function expiringEntries(
  trial: TrialExecutor,
  instance: InstanceName,
  exchanges: readonly Exchange[],
): Promise<readonly ExpiringEntry[]> {
  const writes = exchanges.filter(({ request }) => request.effect === 'write');
  const locks = trial.tracker.recordsOf(instance);
  const limit = pLimit(readsAtOnce);
  const reads = [...trial.testbed.services].flatMap(([channel, { store }]) => {
    const written = writes
      .flatMap((one) => (one.channel === channel ? (one.request.records ?? []) : []))
      .filter((record) => !locks.includes(record));
    return store ? [...new Set(written)].map((record) => limit(readExpiring, store, record)) : [];
  });
  return (await Promise.all(reads)).flat();
}

async function readExpiring(store: LockStore, record: string): Promise<readonly ExpiringEntry[]> {
  // The account of the user's own dependency may not be allowed to read it.
  const entries = (await store.read(record).catch(ignoreExpected)) ?? [];
  return entries.flatMap((entry) => {
    const { ttlMs, sessionId } = entry;
    return ttlMs === undefined ? [] : { ttlMs, sessionId, kind: store.kindOf?.(record, entry) };
  });
}

/** @returns all keys that have expired by the end of the wait */
export async function awaitExpiry(
  executor: Executor,
  { keys, timeoutMs, pausedMs }: ExpiryWait,
): Promise<readonly TableName[]> {
  const { signal } = executor.testbed;
  if (pausedMs !== undefined) await sleep(pausedMs + rowPrecisionMs, undefined, { signal });
  const read = async (): Promise<readonly TableName[]> => (await readExpired(executor)) ?? [];
  await executor.waitFor(async () => includesAll(await read(), keys), timeoutMs, expiryPollMs);
  return read();
}
