/** Follows locks by rereading their keys and auxiliary keys in one batch. */
import { FencepostError } from '../../../domain/errors.ts';
import type { LockRef } from '../../../domain/lock/lock.ts';
import { bytesToText, stringToText, type Text } from '../../../domain/text.ts';
import type { LockFollower, LockQuery } from '../../../locks/backend.ts';
import { textToBuffer } from '../../../platform/text-buffer.ts';
import type { RedisConnection } from '../client/connection.ts';
import { keysFor, rereadLocks, type ListContext } from './list.ts';
import type { RedisConventions } from './recognize.ts';

interface FollowedServer {
  readonly context: (signal: AbortSignal) => ListContext;
  readonly conventions: RedisConventions;
  readonly connection: RedisConnection;
}

/** Size limit of the cache for locks whose name differs from their key. */
const maxKeys = 20_000;

/**
 * Uses keyspace notifications if the server has them enabled. They trigger an immediate poll but
 * never replace polling: they cover only the usual lock names, and the server may drop some.
 */
export function followLocks(
  { context, conventions, connection }: FollowedServer,
  query: LockQuery,
): LockFollower {
  const refs = new Map<Text, LockRef>();
  return {
    maxPerSecond: 2000,
    async listen(on, signal) {
      const channel = `__keyspace@${connection.database}__:`;
      const patterns = patternsFor(query, conventions).map(
        (pattern) => channel + textToBuffer(pattern).toString(),
      );
      const message = (bytes: Buffer): void => {
        const key = bytesToText(bytes.subarray(channel.length));
        on.touched(refs.get(key) ?? { name: key });
      };
      try {
        await connection.listen(patterns, { message, lost: on.lost }, signal);
      } catch (error) {
        // The next poll reports the permission or connection error.
        if (!(error instanceof FencepostError) || signal.aborted) throw error;
      }
      return 'nothing';
    },
    async reread(requested, signal) {
      const keys = requested.map((ref) => ({
        key: keyOf(ref, conventions),
        convention: ref.convention,
      }));
      const locks = await rereadLocks(context(signal), query, keys, signal);
      if (refs.size > maxKeys) refs.clear();
      for (const { ref, recognition } of locks) {
        const known = { name: ref.name, convention: recognition.convention };
        const key = keyOf(known, conventions);
        if (key !== ref.name) refs.set(key, known);
      }
      return locks;
    },
  };
}

function patternsFor(
  { pattern, lockPatterns }: LockQuery,
  conventions: RedisConventions,
): readonly Text[] {
  if (pattern !== undefined && pattern !== '*') return keysFor(pattern, conventions);
  return (lockPatterns ?? conventions.lockPatterns).map(stringToText);
}

/** Returns a lock's key, which some conventions derive from its name. */
function keyOf({ name, convention }: LockRef, { every }: RedisConventions): Text {
  return every.find(({ id }) => id === convention)?.keyOf?.(name) ?? name;
}
