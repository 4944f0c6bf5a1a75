/** Deletes a Redis lock without its holder's knowledge, as an operator might. */
import { fencedFields, fencedKeys } from '../conventions/fenced-layout.ts';
import { textToBytes } from '../../../domain/text.ts';
import type { Intervention } from '../../../chaos/protocol/protocol.ts';
import { read } from './observer.ts';
import { items } from '../client/replies.ts';
import { connectToTarget } from '../client/routing.ts';

/** Writes no release entry to the history. */
const removeIfOwned = `-- fencepost:intervene
-- KEYS: lock. ARGV: owner, field of the owner in a hash or ''. Returns {} when it is not the
-- owner's, else {pttl before, keys deleted, keys left}.
local owner
if ARGV[2] == '' then owner = redis.call('GET', KEYS[1])
else owner = redis.call('HGET', KEYS[1], ARGV[2]) end
if owner ~= ARGV[1] then return {} end
local ttl = redis.call('PTTL', KEYS[1])
return {ttl, redis.call('DEL', KEYS[1]), redis.call('EXISTS', KEYS[1])}`;

function removeKey(keyOf: (lock: string) => string, field: string): Intervention {
  return async (context, lock, owner) => {
    const connection = await connectToTarget(context);
    try {
      const key = keyOf(lock);
      const request = connection.send('EVAL', removeIfOwned, 1, key, textToBytes(owner), field);
      const [ttlMs, deleted, left] = items(await read(request, `key ${key}`));
      if (deleted === undefined) return undefined;
      return {
        fact: `DEL answered ${String(deleted)} with ${String(ttlMs)} ms left, EXISTS then ${String(left)}`,
        proves: 'the key was removed before its lease expired',
        holds: deleted === 1n && left === 0n && typeof ttlMs === 'bigint' && ttlMs > 0n,
      };
    } finally {
      connection.close();
    }
  };
}

/** Removes a string lock. */
export const removeString = removeKey((lock) => lock, '');

/** Removes a fenced lock, keeping its counter and history. */
export const removeFenced = removeKey((lock) => fencedKeys(lock).lock, fencedFields.owner);
