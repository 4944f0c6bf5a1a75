/**
 * A single ephemeral node, as in simple locks and leader flags. Its creator is the holder. Other
 * clients wait for its deletion and then create the same name.
 */
import { known, unknown } from '../../../domain/known.ts';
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
  decode: ({ node }) => ({
    state: 'held',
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
