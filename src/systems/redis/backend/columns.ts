/** The meaning of the `ls` columns on Redis. */
import type { ColumnMeanings } from '../../../locks/model/column-meanings.ts';

export const redisColumns: ColumnMeanings = {
  NAME: 'The Redis key.',
  STATE:
    'held: the key has a TTL. NO-TTL: the key never expires. ORPHAN: there are waiters but no holder. free: the key exists but has no holder.',
  OWNER:
    "The key's value or hash field. @HOST comes from the value or from CLIENT LIST; a random token identifies no host.",
  TTL: 'The key\'s PTTL. "never" means that it has no TTL.',
  HELD: 'From the acquisition time in the record, or from a recording. Otherwise OBJECT IDLETIME gives a lower bound (≥), which every client that reads the key resets.',
  WAITERS:
    'Queue entries (Redisson fair locks) or channel subscribers. "?" means that the server stores no count. --stuck also looks for clients that poll or block.',
  FENCE:
    "The lock's fencing counter, if it has one. It protects only a resource that rejects smaller tokens.",
};

export const redlockColumns: ColumnMeanings = {
  ...redisColumns,
  STATE:
    'held: one value is on a majority of servers. PARTIAL: it is on a minority. SPLIT: several values exist and none has a majority. UNKNOWN: too few servers respond.',
  TTL: 'The time until the owner loses its majority. Without a majority, the time until the last copy expires.',
};
