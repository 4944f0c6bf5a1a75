/** What the columns of `ls` are read from on etcd. */
import type { ColumnMeanings } from '../../../domain/lock/column-meanings.ts';

export const etcdColumns: ColumnMeanings = {
  NAME: 'The prefix under which contenders queue, or the key itself where a lock is one key.',
  STATE:
    'held: the key with the lowest create revision has a lease. NO-TTL: it has none, and only a deletion ends it.',
  OWNER:
    'The lease id in hex, or the value of the key. etcd does not tell which client has a lease: a host is known only if the value says it.',
  TTL: 'What is left of the lease, in whole seconds. A new leader starts every lease again at its full length.',
  HELD: 'Unknown on etcd unless the value says it: revisions carry no time.',
  WAITERS: 'Later keys under the same prefix, in the order of their create revisions.',
  FENCE:
    "Create revision of the holder's key: grows with every grant in the whole cluster. A resource must compare it by itself.",
};
