/** Redis in scenarios and in application tests. */
import { parseTargetUrl } from '../../domain/parse-target.ts';
import { redisSchemes } from './target.ts';
import type { ScenarioSupport } from '../../scenario-run/faults/catalog.ts';
import type { AppSupport } from '../../app-test/servers/services.ts';

const kinds = ['redis', 'redis-sentinel', 'redis-cluster'];

export const chaos: ScenarioSupport = {
  protocols: [
    {
      id: 'redis-fenced',
      kinds,
      fenced: true,
      load: async () => (await import('./protocols/fenced.ts')).redisFenced,
    },
    {
      id: 'redis-set-nx',
      kinds,
      fenced: false,
      load: async () => (await import('./protocols/set-nx.ts')).redisSetNx,
    },
    {
      id: 'redis-wait-fenced',
      kinds,
      fenced: true,
      load: async () => (await import('./protocols/wait.ts')).redisWaitFenced,
    },
    {
      id: 'redis-wait',
      kinds,
      fenced: false,
      load: async () => (await import('./protocols/wait.ts')).redisWait,
    },
    {
      id: 'redlock-fenced',
      kinds: ['redlock'],
      fenced: true,
      load: async () => (await import('./protocols/redlock.ts')).redlockFenced,
    },
    {
      id: 'redlock-plain',
      kinds: ['redlock'],
      fenced: false,
      load: async () => (await import('./protocols/redlock.ts')).redlockPlain,
    },
  ],
  faults: async () => (await import('./faults/all.ts')).redisFaults,
  undoHandlers: {
    'unpause-writes': async (...args) =>
      (await import('./faults/pause-writes.ts')).unpauseWrites(...args),
  },
  permissionCommand: (key, value) => `redis-cli SET ${key} ${value} EX 3600`,
  independentKinds: ['redlock'],
  replicationId: {
    redis: async (...args) => (await import('./faults/redis-servers.ts')).replicationIdAt(...args),
  },
};

export const app: AppSupport = {
  openLock: async (target, _convention, origin) =>
    (await import('./app/app-service.ts')).openRedis(target, origin),
  replicatedKinds: kinds,
  dependency: {
    urlPattern: /^rediss?:\/\//i,
    open: async (url, origin) =>
      (await import('./app/app-service.ts')).openRedis(parseTargetUrl(url, redisSchemes), origin),
  },
};
