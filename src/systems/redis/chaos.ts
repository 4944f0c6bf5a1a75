/** Redis in scenarios and in application tests. */
import { parseTargetUrl } from '../../base/domain/parse-target.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import { redisSchemes, databaseOf } from './target.ts';
import type { ScenarioSupport } from '../../chaos/services/scenario-support.ts';
import type { AppSupport } from '../../chaos/services/services.ts';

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
  schemes: redisSchemes,
  faults: async () => (await import('./faults/all.ts')).redisFaults,
  undoHandlers: {
    'unpause-writes': async (target, server) =>
      (await import('./faults/pause-writes.ts')).unpauseWrites(target, server),
    'finish-migration': async (...args) =>
      (await import('./faults/migrate-slot.ts')).finishMigration(...args),
  },
  cluster: async () => (await import('./faults/cluster-access.ts')).redisCluster,
  openKeys: (target) => app.openLock(target),
  permissionCommand(key, value, { target }) {
    const database = Number(databaseOf(target)) > 0 ? ` -n ${databaseOf(target)}` : '';
    const cluster = target.kind === 'redis-cluster' ? ' -c' : '';
    const options = `${target.tls === undefined ? '' : ' --tls'}${cluster}${database}`;
    // The endpoints of a Sentinel URL are not its primary.
    const servers =
      target.kind === 'redis-sentinel'
        ? ['-h PRIMARY_HOST -p PRIMARY_PORT']
        : target.endpoints.map(({ host, port }) => `-h ${shellQuote(host)} -p ${port}`);
    return servers
      .slice(0, target.kind === 'redlock' ? undefined : 1)
      .map((server) => `redis-cli ${server}${options} SET ${key} ${value} EX 3600`)
      .join('; ');
  },
  permissionPlaces: { 'redis-sentinel': 'the primary', redlock: 'every server' },
  independentKinds: ['redlock'],
};

export const app: AppSupport = {
  openLock: async (target, _convention, origin) =>
    (await import('./app/app-service.ts')).openRedis(target, origin),
  async openJobLeases(target) {
    const connection = await (await import('./app/app-service.ts')).openRedis(target, 'temporary');
    return { store: connection.store, close: () => connection.close() };
  },
  serverFaults: async () => (await import('./faults/all.ts')).redisServerFaults,
  dependency: {
    urlPattern: /^rediss?:\/\//i,
    open: async (url, origin) =>
      (await import('./app/app-service.ts')).openRedis(parseTargetUrl(url, redisSchemes), origin),
  },
};
