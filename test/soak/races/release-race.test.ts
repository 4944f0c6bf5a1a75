/**
 * The release race on replicated topologies, and on Redis without scripts. `npm test` races on
 * single servers, so they are repeated here only if FENCEPOST_RACE_ROUNDS sets a number of rounds.
 */
import { describe } from 'vitest';
import {
  openEtcdArena,
  queueLayout,
  singleKeyLayout,
} from '../../contract/on-call/release/arenas/etcd-arenas.ts';
import { openRedisArena } from '../../contract/on-call/release/arenas/redis-arenas.ts';
import {
  guidLayout,
  openZooKeeperArena,
  plainEphemeralLayout,
  sequentialLayout,
  writtenEphemeralLayout,
} from '../../contract/on-call/release/arenas/zookeeper-arenas.ts';
import { shortRace } from '../../contract/on-call/release/race-rounds.ts';
import { describeReleaseRace } from '../../contract/on-call/release/race.contract.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import {
  describeRedisTopologyRaces,
  redisLayouts,
} from '../../contract/systems/redis/redis-topology-races.ts';
import { transactionsOnly, useRedis } from '../../contract/systems/redis/restricted/server.ts';
import { sqlSystems, useDatabase } from '../../contract/systems/sql/database.ts';
import { rowArena } from '../../contract/systems/sql/subject.ts';
import { useLab } from '../../helpers/servers.ts';

const rounds = process.env.FENCEPOST_RACE_ROUNDS;
const withSingleServers = rounds !== undefined;
const length = withSingleServers ? { rounds: Number(rounds), prolongations: 3 } : shortRace;
const memberCounts = withSingleServers ? [1, 3] : [3];

describe('Redis', () => {
  const server = useRedis();
  const raw = () => rawRedis(server.lab.target);
  for (const [name, layout] of redisLayouts) {
    if (withSingleServers)
      describeReleaseRace(name, () => openRedisArena(server.lab.target, layout), length);
    const open = async () => openRedisArena(await server.account(transactionsOnly), layout, raw);
    describeReleaseRace(`${name} by transaction`, open, length);
  }
  describeRedisTopologyRaces(length);
});

describe.each(memberCounts)('etcd, members: %i', (members) => {
  const cluster = useLab({ system: 'etcd', members });
  for (const [name, layout] of [
    ['an etcd queue of keys', queueLayout],
    ['a single etcd key', singleKeyLayout],
  ] as const) {
    const open = () => openEtcdArena(cluster.target, layout);
    describeReleaseRace(`${name}, members: ${members}`, open, length);
  }
});

describe.each(memberCounts)('ZooKeeper, members: %i', (members) => {
  const ensemble = useLab({
    system: 'zookeeper',
    members,
    options: { 'admin.enableServer': 'false', '4lw': 'off' },
  });
  for (const [name, layout] of [
    ['one ephemeral ZooKeeper node', plainEphemeralLayout],
    ['an ephemeral ZooKeeper node that its owner writes', writtenEphemeralLayout],
    ['sequential ZooKeeper nodes', sequentialLayout],
    ['ZooKeeper nodes named by a GUID', guidLayout],
  ] as const) {
    const open = () => openZooKeeperArena(ensemble.target, layout);
    describeReleaseRace(`${name}, members: ${members}`, open, length);
  }
});

describe.each(withSingleServers ? sqlSystems : [])('%s', (system) => {
  const database = useDatabase(system);
  describeReleaseRace(`a row in ${system}`, () => rowArena(database), length);
});
