/** The leftover entries of a Redis lock, for display in a plan and comparison during cleanup. */
import { createHash } from 'node:crypto';
import type { z } from 'zod';
import { parseIdentityRecord } from '../../../../locks/identity-record.ts';
import { lazySchema } from '../../../../base/platform/lazy-schema.ts';
import type { IdentityRecord, Leftovers, LockDetail } from '../../../../locks/model/lock.ts';
import type { ReleasedRecord } from '../../../../locks/model/release.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import type { GrantSource } from './identity.ts';
import type {
  RedisConvention,
  RedisLeftover,
  RedisLeftovers,
  RedisRecord,
} from '../../conventions/types.ts';

/** Bounds the time for which one script blocks the server. */
const maxEntries = 5_000;

const stored = lazySchema((z) => {
  const text = z.string().transform(parseText);
  return z.object({
    database: z.number(),
    runId: z.string().optional(),
    lock: text,
    entries: z.array(
      z.object({
        times: text,
        member: text,
        dueMs: z.number(),
        queue: z.object({ list: text, place: z.enum(['head', 'absent']) }).optional(),
      }),
    ),
    counter: text.optional(),
    wake: z.object({ channel: text, message: z.string(), list: text.optional() }).optional(),
  });
});

/** The entries that a cleanup compares and removes. */
export type StoredLeftovers = z.output<ReturnType<typeof stored>>;

/** Returns `{ leftovers }`, or an empty object if there are none. */
export function leftoversIn(
  source: GrantSource,
  record: RedisRecord,
  convention: RedisConvention | undefined,
): Pick<LockDetail, 'leftovers'> {
  const all = convention?.leftovers?.(record);
  if (all === undefined) return {};
  const found = { ...all, entries: all.entries.slice(0, maxEntries) };
  const { database, runId } = source;
  const json = JSON.stringify({ database, runId, lock: record.key, ...found });
  // Omit the run ID, so that a restart does not change the token.
  const named = JSON.stringify({ database, lock: record.key, ...found });
  const digest = createHash('sha256').update(named).digest('hex');
  const leftovers: Leftovers = {
    identity: { expect: `c1.${digest.slice(0, 8)}`, record: json as IdentityRecord },
    removes: found.entries.map(removal),
    wakes: wakes(found),
  };
  return { leftovers };
}

function removal({ times, member, dueMs, queue }: RedisLeftover): ReleasedRecord {
  const passed = `its deadline, ${new Date(dueMs).toISOString()} by the server's clock, has passed`;
  switch (queue?.place) {
    case 'head':
      return {
        record: parseText(`${member} in ${queue.list} and ${times}`),
        condition: `it is still at the head of the queue and ${passed}`,
      };
    case 'absent':
      return {
        record: parseText(`${member} in ${times}`),
        condition: `it is not in ${queue.list} and ${passed}`,
      };
    case undefined:
      return { record: parseText(`${member} in ${times}`), condition: passed };
  }
}

function wakes({ counter, entries, wake }: RedisLeftovers): readonly string[] {
  const back = counter === undefined ? [] : [`INCRBY ${counter} ${entries.length}`];
  if (wake === undefined) return back;
  const { channel, message, list } = wake;
  if (counter !== undefined) return [...back, `PUBLISH ${channel} with the new count`];
  const where = list === undefined ? channel : `${channel}:<head of the queue>`;
  return [...back, `PUBLISH ${where} ${message}, if the lock is free`];
}

/** @throws {InternalError} if there are no leftovers, or they belong to another backend */
export function readLeftovers({ leftovers }: LockDetail): StoredLeftovers {
  return parseIdentityRecord(leftovers?.identity.record, stored(), 'Redis');
}

/** The key of the leftovers' lock. On a Cluster, it selects the node. */
export function leftoversKey(seen: LockDetail): Text {
  return readLeftovers(seen).lock;
}
