/** The release race on each multi-server Redis topology. */
import { Cluster } from 'ioredis';
import { describe } from 'vitest';
import { useLab, usePatientLab } from '../../../helpers/servers.ts';
import { describeReleaseRace, type RaceLength } from '../../on-call/release/race.contract.ts';
import { rawRedis } from './redis-seeder.ts';
import type { ReleaseArena } from '../../on-call/release/arenas/arena.ts';
import {
  fencedLayout,
  openRedisArena,
  plainLayout,
  redissonLayout,
  type RedisLayout,
} from '../../on-call/release/arenas/redis-arenas.ts';
import { openRedlockArena } from '../../on-call/release/arenas/redlock-arena.ts';

type OpenArena = (layout: RedisLayout) => Promise<ReleaseArena>;

/** The releasable Redis conventions, each with its test title. */
export const redisLayouts = [
  ['a plain Redis string', plainLayout],
  ['a fenced Redis lock', fencedLayout],
  ['a Redisson lock', redissonLayout],
] as const;

const urlOf = ({ port }: { readonly port: number }): string => `redis://127.0.0.1:${port}`;

/** Registers the race for each convention on Sentinel and Cluster, and for Redlock. */
export function describeRedisTopologyRaces(length: RaceLength): void {
  for (const [where, useArenas] of [
    ['behind Sentinel', useSentinelArenas],
    ['on a Cluster', useClusterArenas],
  ] as const) {
    describe(where, () => {
      const open = useArenas();
      for (const [name, layout] of redisLayouts) {
        describeReleaseRace(`${name} ${where}`, () => open(layout), length);
      }
    });
  }
  describe('on Redlock', () => {
    describeReleaseRace('a Redlock', useRedlockArena(), length);
  });
}

/** Registers a Sentinel lab. The actors connect directly to the primary. */
function useSentinelArenas(): OpenArena {
  const sentinels = usePatientLab('redis-sentinel');
  return (layout) => {
    const primary = sentinels.lab.servers.find(({ name }) => name === 'redis');
    if (primary === undefined) throw new Error('the lab has no primary');
    return openRedisArena(sentinels.target, layout, () => rawRedis(urlOf(primary)));
  };
}

/** Registers a Cluster lab. Each actor's client routes its own requests. */
function useClusterArenas(): OpenArena {
  const cluster = usePatientLab('redis-cluster');
  return (layout) => {
    const nodes = cluster.lab.servers.map(({ port }) => ({ host: '127.0.0.1', port }));
    return openRedisArena(cluster.target, layout, () => new Cluster(nodes));
  };
}

/** Registers a lab of five independent servers. */
function useRedlockArena(): () => Promise<ReleaseArena> {
  const five = useLab({ system: 'redlock' });
  return () => openRedlockArena(five.target, five.lab.servers.map(urlOf));
}
