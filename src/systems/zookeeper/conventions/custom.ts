/** Builds a custom ZooKeeper convention: one node, or a queue of sequential children. */
import { parseText, type Text } from '../../../base/domain/text.ts';
import { parseSequence } from './sequence.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { plainEphemeral } from './plain-ephemeral.ts';
import { decodeQueue } from './queue.ts';
import { readOwner, withOwners } from '../../../locks/conventions/custom/owner.ts';
import { matchTemplate } from '../../../locks/conventions/custom/template.ts';
import { sessionPings } from '../../../locks/conventions/renewal.ts';
import type {
  ContenderName,
  ZooKeeperChild,
  ZooKeeperConvention,
  ZooKeeperRecord,
  CustomZooKeeper,
} from './types.ts';
import { childNamed } from './children.ts';

export function customZooKeeper(description: CustomZooKeeper): ZooKeeperConvention {
  const { id, title, confidence, type, warnings, neverRelease } = description;
  const contender = (name: Text): ContenderName | undefined => readContender(description, name);
  return {
    id,
    title,
    system: 'zookeeper',
    renewal: sessionPings,
    recognises:
      description.contender === undefined
        ? description.key.source
        : `${description.key.source}/${description.contender.source}<seq>`,
    // Names may be reused, so a release raises the version first.
    uniqueNames: false,
    contender,
    warnings,
    ...(neverRelease === undefined ? {} : { forbidden: neverRelease }),
    ...(type === 'node'
      ? { needsData: (names: ZooKeeperRecord) => isLeafAt(description, names) }
      : {}),
    matches: (record) => (fits(description, record, contender) ? confidence : undefined),
    fits: (record) =>
      description.type === 'node'
        ? hasOwner(description, record)
        : record.children.some(({ name }) => contender(name) !== undefined),
    decode: (record) => decode(description, record, contender),
  };
}

/** Parses a name such as `job-0000000007`. Large negative sequence numbers have 11 characters. */
function readContender({ contender }: CustomZooKeeper, name: Text): ContenderName | undefined {
  if (contender === undefined) return undefined;
  for (const length of [10, 11]) {
    const sequence = parseSequence(name.slice(-length));
    if (sequence === undefined) continue;
    return matchTemplate(contender, parseText(name.slice(0, -length))) === undefined
      ? undefined
      : { kind: 'exclusive', sequence };
  }
  return undefined;
}

function isLeafAt({ key }: CustomZooKeeper, record: ZooKeeperRecord): boolean {
  return record.children.length === 0 && matchTemplate(key, record.path) !== undefined;
}

function hasOwner({ owner }: CustomZooKeeper, { children, node }: ZooKeeperRecord): boolean {
  return children.length === 0 && readOwner(owner, node.data) !== undefined;
}

function fits(
  description: CustomZooKeeper,
  record: ZooKeeperRecord,
  contender: ZooKeeperConvention['contender'],
): boolean {
  if (description.type === 'node')
    return isLeafAt(description, record) && hasOwner(description, record);
  return (
    matchTemplate(description.key, record.path) !== undefined &&
    record.children.some(({ name }) => contender(name) !== undefined)
  );
}

function decode(
  { type, owner }: CustomZooKeeper,
  record: ZooKeeperRecord,
  contender: ZooKeeperConvention['contender'],
): Decoded {
  const valueAt = (name: Text): Text | undefined => nodeCalled(record, name)?.data;
  const decoded = type === 'queue' ? decodeQueue(record, contender) : decodeNode(record);
  return withOwners(decoded, owner, valueAt);
}

function nodeCalled(record: ZooKeeperRecord, name: Text): ZooKeeperChild | undefined {
  return childNamed(record.children, name) ?? (record.node.name === name ? record.node : undefined);
}

/** A persistent node outlives its client. */
function decodeNode(record: ZooKeeperRecord): Decoded {
  const decoded = plainEphemeral.decode(record);
  return record.node.ephemeralOwner === 0n ? { ...decoded, state: 'no-ttl' } : decoded;
}
