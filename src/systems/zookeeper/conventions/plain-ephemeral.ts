/**
 * A single ephemeral node, as in simple locks and leader flags. Its creator is the holder. Other
 * clients wait for its deletion and then create the same name.
 */
import { known, unknown } from '../../../domain/known.ts';
import { hasLockWord } from '../../../locks/conventions/lock-names.ts';
import type { ZooKeeperConvention } from './types.ts';

export const plainEphemeral: ZooKeeperConvention = {
  id: 'plain-ephemeral',
  title: 'one ephemeral node',
  recognises: 'one ephemeral znode with a lock-like name',
  system: 'zookeeper',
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
    weakOwner: node.data === '',
  }),
};

/** The same without a session, as in kazoo's and Curator's barriers. Configuration looks alike. */
export const plainPersistent: ZooKeeperConvention = {
  ...plainEphemeral,
  id: 'plain-persistent',
  title: 'one persistent node',
  isReplaceable: true,
  recognises: 'one persistent znode with a lock or barrier name; listed only with --all',
  // A node that has had children is the parent of a free lock.
  matches: ({ path, node, cversion }) =>
    node.ephemeralOwner === 0n && cversion === 0 && (hasLockWord(path) || /barrier/i.test(path))
      ? 'low'
      : undefined,
};
