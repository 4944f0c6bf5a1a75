/** A short release race on Sentinel, Cluster, Redlock, and three-member etcd and ZooKeeper. */
import { describe } from 'vitest';
import { useLab } from '../../helpers/servers.ts';
import { openEtcdArena, queueLayout } from '../../contract/inspect/release/arenas/etcd-arenas.ts';
import {
  openZooKeeperArena,
  plainEphemeralLayout,
} from '../../contract/inspect/release/arenas/zookeeper-arenas.ts';
import { describeReleaseRace } from '../../contract/inspect/release/race.contract.ts';
import { shortRace } from '../../contract/inspect/release/race-rounds.ts';
import { describeRedisTopologyRaces } from '../../contract/systems/redis/redis-topology-races.ts';

describeRedisTopologyRaces(shortRace);

describe('on three members of etcd', () => {
  const cluster = useLab({ system: 'etcd', members: 3 });
  const open = () => openEtcdArena(cluster.target, queueLayout);
  describeReleaseRace('an etcd queue of keys on three members', open, shortRace);
});

describe('on three members of ZooKeeper', () => {
  const ensemble = useLab({
    system: 'zookeeper',
    members: 3,
    options: { 'admin.enableServer': 'false', '4lw': 'off' },
  });
  const open = () => openZooKeeperArena(ensemble.target, plainEphemeralLayout);
  describeReleaseRace('one ephemeral ZooKeeper node on three members', open, shortRace);
});
