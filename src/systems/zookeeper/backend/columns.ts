/** What the columns of `ls` are read from on ZooKeeper. */
import type { ColumnMeanings } from '../../../domain/lock/column-meanings.ts';

export const zookeeperColumns: ColumnMeanings = {
  NAME: 'The parent node of the contenders, or the node itself where a lock is one node.',
  STATE:
    'held: the contender with the lowest sequence number holds it. NO-TTL: its node is persistent, and only a deletion ends it.',
  OWNER:
    'Data of the node, often an address, else its session. @HOST is the address of the session where the AdminServer or cons tells it.',
  TTL: '"session": the node lives as long as the session of its client; there is no countdown to read.',
  HELD: 'Unknown unless the data says it: ZooKeeper keeps when a node was created, not when its turn came.',
  WAITERS: 'Later contenders, sorted by their sequence number and not by their names.',
  FENCE:
    "czxid of the holder's node: grows with every write of the ensemble. The sequence number starts again when the parent is created again.",
};
