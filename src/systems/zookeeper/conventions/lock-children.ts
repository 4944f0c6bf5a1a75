/** Sequential children with a lock word in their own names, such as Hive's `LOCK-SHARED-`. */
import type { Text } from '../../../base/domain/text.ts';
import { hasLockWord, wordsOf } from '../../../locks/conventions/lock-names.ts';
import { sessionPings } from '../../../locks/conventions/renewal.ts';
import { bareLock, sequentialNodes } from './plain.ts';
import { decodeQueue } from './queue.ts';
import type { ContenderName, ZooKeeperConvention } from './types.ts';

const readWord = /^(?:shared?|read(?:er)?)(?:lock)?$|^rlock$/;
const recordWord = /^(?:event|log|history|audit|message|msg)s?$/;

function contender(name: Text): ContenderName | undefined {
  const found = hasLockWord(name) ? sequentialNodes.contender(name) : undefined;
  if (found === undefined) return undefined;
  const words = wordsOf(name);
  if (words.some((word) => recordWord.test(word))) return undefined;
  const reads = words.some((word) => readWord.test(word)) && !/write|exclusive/i.test(name);
  return reads ? { ...found, kind: 'read' } : found;
}

/** A number beyond the parent's `cversion` is an application's id, not a sequence number. */
export function isLockChild(name: Text, parentCversion: number): boolean {
  return (contender(name)?.sequence ?? Infinity) < parentCversion >>> 0;
}

export const lockChildren: ZooKeeperConvention = {
  id: 'lock-children',
  title: 'sequential lock nodes',
  recognises: '<prefix with a lock word><seq>: Hive’s LOCK-SHARED-, LOCK-EXCLUSIVE-',
  system: 'zookeeper',
  renewal: sessionPings,
  uniqueNames: false,
  contender,
  matches: ({ children, cversion }) =>
    children.some(
      ({ name }) => bareLock.contender(name) === undefined && isLockChild(name, cversion),
    )
      ? 'medium'
      : undefined,
  decode(record) {
    const decoded = decodeQueue(record, contender);
    const { waiters } = decoded;
    if (waiters.kind !== 'exact') return decoded;
    const omits = 'a client such as Hive deletes its node after a failed attempt, and tries again';
    return { ...decoded, waiters: { ...waiters, omits } };
  },
};
