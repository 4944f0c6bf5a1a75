/**
 * Long release race on Redis: each convention on a single server, Sentinel and Cluster, plus
 * Redlock.
 */
import { describe } from 'vitest';
import { openRedisArena } from '../../contract/inspect/release/arenas/redis-arenas.ts';
import { describeReleaseRace } from '../../contract/inspect/release/race.contract.ts';
import { soakRace } from '../../contract/inspect/release/race-rounds.ts';
import {
  describeRedisTopologyRaces,
  redisLayouts,
} from '../../contract/systems/redis/redis-topology-races.ts';
import { useLab } from '../../helpers/servers.ts';

describe('one server', () => {
  const server = useLab({ system: 'redis' });
  for (const [name, layout] of redisLayouts) {
    describeReleaseRace(name, () => openRedisArena(server.target, layout), soakRace);
  }
});

describeRedisTopologyRaces(soakRace);
