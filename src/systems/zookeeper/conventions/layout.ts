/** Builds a queue convention from one pattern of child names. */
import type { Confidence } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { sessionPings } from '../../../locks/conventions/renewal.ts';
import { parseSequence } from './sequence.ts';
import { decodeQueue } from './queue.ts';
import type { ContenderName, ZooKeeperConvention, ZooKeeperRecord } from './types.ts';

type Description = 'id' | 'title' | 'recognises' | 'uniqueNames' | 'sortKey';

export interface QueueLayout extends Pick<ZooKeeperConvention, Description> {
  /** Captures `sequence` and, for read/write locks, `kind`, which is a key of `kinds`. */
  readonly child: RegExp;
  readonly kinds?: Readonly<Record<string, ContenderName['kind']>>;
  readonly confidence: Confidence;
}

/** A convention whose contenders are the children that match `layout.child`. */
export function queueConvention(layout: QueueLayout): ZooKeeperConvention {
  const read = (name: Text): ContenderName | undefined => readName(layout, name);
  return {
    id: layout.id,
    title: layout.title,
    recognises: layout.recognises,
    system: 'zookeeper',
    renewal: sessionPings,
    uniqueNames: layout.uniqueNames,
    sortKey: layout.sortKey,
    contender: read,
    matches: (record: ZooKeeperRecord) =>
      record.children.some((child) => read(child.name) !== undefined)
        ? layout.confidence
        : undefined,
    decode: (record) => decodeQueue(record, read),
  };
}

function readName(layout: QueueLayout, name: Text): ContenderName | undefined {
  const groups = layout.child.exec(name)?.groups;
  if (groups === undefined) return undefined;
  const sequence = parseSequence(groups['sequence'] ?? '');
  if (sequence === undefined) return undefined;
  const kind = layout.kinds === undefined ? 'exclusive' : layout.kinds[groups['kind'] ?? ''];
  return kind === undefined ? undefined : { kind, sequence };
}
