/**
 * A single ephemeral node, as in simple locks and leader flags. Its creator is the holder. Other
 * clients wait for its deletion and then create the same name.
 */
import { known, unknown } from '../../../base/domain/known.ts';
import {
  hasLockWord,
  namesActivity,
  namesRegistration,
} from '../../../locks/conventions/lock-names.ts';
import { looksLikeOwner, placeInValue } from '../../../locks/conventions/owner-shape.ts';
import { sessionPings } from '../../../locks/conventions/renewal.ts';
import { isWeakOwner } from './queue.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from './types.ts';

export const plainEphemeral: ZooKeeperConvention = {
  id: 'plain-ephemeral',
  title: 'one ephemeral node',
  recognises: 'one ephemeral znode with a lock-like name',
  system: 'zookeeper',
  renewal: sessionPings,
  uniqueNames: false,
  contender: () => undefined,
  matches: (record) =>
    record.children.length === 0 && record.node.ephemeralOwner !== 0n ? 'low' : undefined,
  fits: ({ children }) => children.length === 0,
  decode: ({ node }) => ({
    state: node.ephemeralOwner === 0n ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders: known([
      {
        owner: node.data === '' ? node.name : node.data,
        place: unknown(
          'the znode data contains no address',
          'look up the client address of the session',
        ),
        holds: 1,
        record: node.name,
      },
    ]),
    waiters: { kind: 'unknown', reason: 'this lock format does not record waiters' },
    fence: { kind: 'token', token: node.czxid, source: 'czxid' },
    heldForMs: unknown(
      'the hold time is not calculated for this lock; the znode’s ctime shows when it was acquired',
    ),
    helpers: [],
    notes: [],
    weakOwner: node.data === '' || isWeakOwner(node),
  }),
};

/** The same without a session, as in kazoo's and Curator's barriers. Configuration looks alike. */
export const plainPersistent: ZooKeeperConvention = {
  ...plainEphemeral,
  id: 'plain-persistent',
  title: 'one persistent node',
  renewal: 'never',
  isReplaceable: true,
  recognises:
    'one persistent znode with a lock or barrier name, or that names a process or a client address',
  needsData: (names) =>
    isPersistentLeaf(names) &&
    names.node.dataBytes !== 0 &&
    (isNamedAsLock(names) || mayHaveOwner(names)),
  matches(record) {
    if (!isPersistentLeaf(record)) return undefined;
    if (isNamedAsLock(record)) return showsHolder(record) ? 'medium' : 'low';
    if (!mayHaveOwner(record)) return undefined;
    if (processAtHost.test(record.node.data)) return 'medium';
    return isIPv4(record.node.data) ? 'low' : undefined;
  },
};

/** A node that has had children is the parent of a free lock. */
function isPersistentLeaf({ node, cversion }: ZooKeeperRecord): boolean {
  return node.ephemeralOwner === 0n && cversion === 0;
}

/** An empty node that has never had children can be an unused folder. */
export function mayBeMutex(record: ZooKeeperRecord): boolean {
  const { dataBytes, name } = record.node;
  return isPersistentLeaf(record) && (dataBytes !== 0 || namesActivity(name));
}

function isNamedAsLock({ path, node }: ZooKeeperRecord): boolean {
  return hasLockWord(path) || /barrier/i.test(path) || namesActivity(node.name);
}

/** `4711@web-3` as a JVM names itself, `web-3@4711`, or ElasticJob's `10.0.0.7@-@4711`. */
const processAtHost = /^(?:\d{1,7}@[\w.-]+|[\w.-]+@(?:-@)?\d{1,7})$/;
const maxOwnerBytes = 64;

/**
 * A mutex is written once. Curator writes its client's address into a node that has no data, such as
 * a barrier. A registration or an assignment names a process too, but blocks nobody.
 */
function mayHaveOwner({ path, node: { dataBytes = 0, version } }: ZooKeeperRecord): boolean {
  const fits = dataBytes >= '0.0.0.0'.length && dataBytes <= maxOwnerBytes && version === 0;
  return fits && !namesRegistration(path) && !/conf|host|addr|assign|(?:ip|instance)$/i.test(path);
}

/** An empty node with a lock's name can be an unused parent, but an empty barrier is set. */
function showsHolder({ path, node: { data, version } }: ZooKeeperRecord): boolean {
  // A sequential node belongs to the queue of its parent.
  if (/\/(?:conf|settings)|\d{10}$|locks$/i.test(path)) return false;
  const namesProcess =
    processAtHost.test(data) || (data.startsWith('{') && placeInValue(data).kind === 'known');
  if (namesProcess) return true;
  // Settings are rewritten.
  if (version > 0) return false;
  if (data === '') return /barrier$|barriers\/[^/]+$/i.test(path);
  return isIPv4(data) || /^1\d{9}(?:\d{3})?$/.test(data) || looksLikeOwner(data);
}

function isIPv4(text: string): boolean {
  return /^(?:\d{1,3}\.){3}\d{1,3}$/.test(text);
}
