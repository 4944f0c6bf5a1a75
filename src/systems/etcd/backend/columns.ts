/** The meaning of the `ls` columns on etcd. */
import type { ColumnMeanings } from '../../../locks/model/column-meanings.ts';

export const etcdColumns: ColumnMeanings = {
  NAME: 'The key prefix of a queued lock, or the key of a single-key lock.',
  STATE:
    'held: the key with the lowest create revision has a lease. NO-TTL: it has none, and only a deletion ends it.',
  OWNER:
    "The lease ID in hex, or the key's value. etcd does not report which client owns a lease, so the host is known only if the value contains it.",
  TTL: 'The remaining lease time in whole seconds. A new leader resets every lease to its full length.',
  HELD: 'Unknown unless the value contains a timestamp, because etcd revisions have no time.',
  WAITERS: 'Later keys under the same prefix, in the order of their create revisions.',
  FENCE:
    "The create revision of the holder's key, which increases with every grant. The resource must check it.",
};
