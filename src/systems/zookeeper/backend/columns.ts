/** The source of each `ls` column on ZooKeeper. */
import type { ColumnMeanings } from '../../../locks/model/column-meanings.ts';

export const zookeeperColumns: ColumnMeanings = {
  NAME: 'The parent node of the contenders, or the node itself where a lock is one node.',
  STATE:
    'held: the contender with the lowest sequence number holds it. NO-TTL: its node is persistent, and only a deletion ends it.',
  OWNER:
    "The node's data, or its session if it has none. @HOST is the session's address, from the AdminServer or cons.",
  TTL: '"session": the node lasts as long as its client\'s session, and has no TTL.',
  HELD: "The age of the holder's node, by this machine's clock. If the holder may have waited first, that is an upper bound (≤).",
  WAITERS: 'Later contenders, sorted by their sequence number and not by their names.',
  FENCE:
    "czxid of the holder's node: grows with every write of the ensemble. The sequence number starts again when the parent is created again.",
};
