/** What the columns of `ls` are read from on Redis. */
import type { ColumnMeanings } from '../../../domain/lock/column-meanings.ts';

export const redisColumns: ColumnMeanings = {
  NAME: 'The key, as it is on the server.',
  STATE:
    'held: a record with a TTL. NO-TTL: a record that nothing but a deletion ends. ORPHAN: waiters are queued and nobody holds it. free: the layout keeps a record, and nobody holds it.',
  OWNER:
    'The value of the key, or the field of its hash. A random token names no host; @HOST is told by the value or by CLIENT LIST.',
  TTL: 'PTTL of the key, counted by the server. "never": the key has none.',
  HELD: 'Only where the record says since when. It is never computed from the TTL: a renewal would hide how long it is held.',
  WAITERS:
    'Entries of the queue that the layout keeps (Redisson fair locks), or subscribers of its channel. "?" where waiters only poll: the server does not see them.',
  FENCE:
    'The counter beside the lock, where the layout has one. It protects a resource only if that refuses smaller numbers.',
};

export const redlockColumns: ColumnMeanings = {
  ...redisColumns,
  STATE:
    'Over all servers: held when one value is on a majority, PARTIAL when it is on fewer, SPLIT when several values are there and none has a majority, UNKNOWN when too few servers answer.',
  TTL: 'The time until the owner loses its majority. Without a majority, the time until the last copy expires.',
};
