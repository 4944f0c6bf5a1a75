/** Puts back a deleted key that had no lease. It gets a new, and so a higher, create revision. */
import type { ITxnRequest, ITxnResponse } from 'etcd3';
import { z } from 'zod';
import { bytesToText, parseText } from '../../../base/domain/text.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import {
  deniedUndo,
  parseUndo,
  restoredResult,
  takenSince,
  type Restoration,
} from '../../../locks/restoration.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { keyRange, queueRange, rangeFields } from '../client/key-range.ts';
import { replayEvents } from '../client/past-events.ts';
import type { EtcdContext } from './context.ts';
import type { StoredGrant } from './identity.ts';
import { readKey } from './range.ts';
import { preflightWrites } from './preflight.ts';

const text = z.string().transform(parseText);
const savedKey = z.object({
  name: text,
  key: text,
  value: text,
  /** Of the deletion. */
  revision: z.string().regex(/^\d+$/).transform(BigInt),
});

export function savedKeyOf(
  { name, key, lease }: StoredGrant,
  { header, responses }: ITxnResponse,
): object | undefined {
  const [deleted] = responses[0]?.response_delete_range.prev_kvs ?? [];
  return deleted === undefined || lease !== 0n
    ? undefined
    : { name, key, value: bytesToText(deleted.value), revision: header.revision };
}

export async function keyRestoration(
  { connection }: EtcdContext,
  saved: unknown,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Restoration> {
  const { name, key, value, revision } = parseUndo(savedKey, saved);
  // In a queue, any other key would hold the lock.
  const range = key === name ? keyRange(key) : queueRange(name);
  /** The history also shows a holder that has come and gone, unless it was compacted. */
  const wasTaken = async (): Promise<boolean> => {
    const now = await readKey(connection, key, signal);
    let writes = 0;
    const consumer = {
      apply: (events: readonly unknown[]): void => {
        writes += events.length;
      },
    };
    if (now.key !== undefined) return true;
    await replayEvents(
      connection,
      { ...range, first: revision + 1n, last: now.revision },
      consumer,
      signal,
    );
    return writes > 0;
  };
  const request: ITxnRequest = {
    compare: [{ ...rangeFields(range), target: 'Create', result: 'Equal', create_revision: '0' }],
    success: [{ request_put: { key: textToBuffer(key), value: textToBuffer(value) } }],
  };
  return {
    change: `create ${key} again with its old value, if the lock is still free`,
    obstacle: (await wasTaken())
      ? takenSince
      : deniedUndo(await preflightWrites(connection, [key], signal)),
    async apply() {
      if (await wasTaken()) return takenSince;
      const { succeeded } = await connection.write((api, options) => api.kv.txn(request, options), {
        signal: neverAborted(),
        timeoutMs,
      });
      return succeeded ? restoredResult : takenSince;
    },
  };
}
