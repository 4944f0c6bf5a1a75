/** Follows locks with a watch on their range. Leases have no watch and are polled. */
import pLimit from 'p-limit';
import { FencepostError } from '../../../base/domain/errors.ts';
import { bytesToText, textToBytes } from '../../../base/domain/text.ts';
import { rangeCall } from '../client/reads.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { openWatch, type KeyEvent, type Watch } from '../client/watch.ts';
import { possibleQueueOf, queueOf } from '../conventions/queue.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import type { LockFollower, LockQuery, FollowerEvents } from '../../../locks/backend.ts';
import { prefixRange, within, type KeyRange } from '../client/key-range.ts';
import { literalHead, rereadLocks } from './list.ts';
import { orUnknown } from './probe.ts';
import { readableRanges } from './refusal.ts';
import type { EtcdContext } from './context.ts';

/** Each lock costs three requests: its key, its queue and its lease. */
const maxPerSecond = 100;
const inFlight = 16;
/** An account with more readable ranges polls them. */
const maxWatches = 16;
/** The server confirms or refuses a watch immediately. */
const openedMs = 2000;
/** The length of one wait. An idle watch is not an error. */
const waitMs = 60_000;

export function followLocks(context: EtcdContext, query: LockQuery): LockFollower {
  const limit = pLimit(inFlight);
  const range = prefixRange(textToBytes(literalHead(query.pattern)));
  return {
    maxPerSecond,
    async listen(on, signal) {
      const { connection } = context;
      const watch = async (part: KeyRange): Promise<boolean> => {
        const opened = await open(connection, part, signal);
        if (opened !== undefined) void pump(opened, on, signal);
        return opened !== undefined;
      };
      if (await watch(range)) return 'writes';
      const parts = within((await readableRanges(connection, signal)) ?? [], range);
      if (parts.length === 0 || parts.length > maxWatches) return 'nothing';
      const watched = await Promise.all(parts.map(watch));
      return watched.every(Boolean) ? 'writes' : 'nothing';
    },
    reread: (refs, signal) => rereadLocks(context, query, { refs, limit }, signal),
  };
}

/** Returns undefined if this account cannot watch the range. */
async function open(
  connection: EtcdConnection,
  range: KeyRange,
  signal: AbortSignal,
): Promise<Watch | undefined> {
  const read = await orUnknown(connection.read(rangeCall(range, 1), { signal }));
  if (read.kind === 'unknown') return undefined;
  const startRevision = read.value.answer.revision + 1n;
  const watch = await openWatch(connection, { ...range, startRevision, previous: false }, signal);
  try {
    const first = await watch.next(openedMs);
    if (first?.kind === 'created') return watch;
  } catch (error) {
    if (!(error instanceof FencepostError) || error.code !== 'permission-denied') {
      watch.close();
      throw error;
    }
  }
  watch.close();
  return undefined;
}

async function pump(watch: Watch, on: FollowerEvents, signal: AbortSignal): Promise<void> {
  try {
    for (;;) {
      const message = await watch.next(waitMs);
      if (message?.kind === 'compacted') throw new Error('compacted');
      if (message?.kind !== 'events') continue;
      for (const ref of message.events.flatMap(locksOf)) on.touched(ref);
    }
  } catch {
    // Ignore the cause. The full listing that follows reports any problem with the target.
    if (!signal.aborted) on.lost();
  } finally {
    watch.close();
  }
}

/** A delete event has no lease, so the key may have been a lock or a contender. */
function locksOf({ kv }: KeyEvent): LockRef[] {
  const key = bytesToText(kv.key);
  const lease = BigInt(kv.lease);
  const queue = queueOf({ key, lease, value: bytesToText(kv.value) });
  if (queue !== undefined) return [{ name: queue }];
  const possible = lease === 0n ? possibleQueueOf(key) : undefined;
  return possible === undefined ? [{ name: key }] : [{ name: key }, { name: possible }];
}
