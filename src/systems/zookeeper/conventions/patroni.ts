/**
 * Patroni's leader node: an ephemeral `/<namespace>/<scope>/leader` with the member's name.
 * Deleting it triggers a PostgreSQL failover, so it is never force-released.
 * @see patroni@de6b22c patroni/dcs/zookeeper.py
 */
import type { Confidence } from '../../../locks/model/lock.ts';
import {
  isInDefaultNamespace,
  isLeaderPath,
  patroniWitness,
} from '../../../locks/conventions/patroni.ts';
import { plainEphemeral } from './plain-ephemeral.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from './types.ts';

export const patroniZooKeeper: ZooKeeperConvention = {
  ...plainEphemeral,
  id: 'patroni',
  title: 'Patroni leader',
  recognises: '/<namespace>/<scope>/leader → member',
  forbidden:
    'this looks like the leader znode of a Patroni cluster, and deleting it triggers a PostgreSQL failover; use patronictl, or specify --convention if it is not a Patroni znode',
  matches,
  witness: ({ path }) => patroniWitness(path),
  decode: (record) => ({
    ...plainEphemeral.decode(record),
    waiters: {
      kind: 'unknown',
      reason: 'waiting Patroni members only watch the znode, so there is no queue to read',
    },
  }),
};

function matches(record: ZooKeeperRecord): Confidence | undefined {
  if (plainEphemeral.matches(record) === undefined || !isLeaderPath(record.path)) {
    return undefined;
  }
  if (isInDefaultNamespace(record.path)) return 'high';
  return record.lacksWitness === true ? undefined : 'medium';
}
