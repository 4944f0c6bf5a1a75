/** The URL schemes of the Redis topologies. */
import {
  displayEndpoint,
  type Endpoint,
  type Target,
  type UrlScheme,
} from '../../domain/target.ts';

const defaultPort = 6379;

/** Sentinels have their own accounts. */
export const sentinelParams = {
  user: 'sentinel-user',
  passwordFile: 'sentinel-password-file',
} as const;

const standalone: UrlScheme = {
  kind: 'redis',
  name: 'redis',
  tlsName: 'rediss',
  defaultPort,
  options: [],
  validate: ({ endpoints }) =>
    endpoints.length === 1
      ? undefined
      : {
          problem: 'names several hosts',
          hint: 'use redis+sentinel://, redis+cluster:// or redlock:// for several servers',
        },
};

const sentinel: UrlScheme = {
  kind: 'redis-sentinel',
  name: 'redis+sentinel',
  tlsName: 'rediss+sentinel',
  defaultPort: 26379,
  announcedPort: defaultPort,
  options: ['nat', ...Object.values(sentinelParams)],
  pathPlaceholder: 'PRIMARY_NAME',
};

const cluster: UrlScheme = {
  kind: 'redis-cluster',
  name: 'redis+cluster',
  tlsName: 'rediss+cluster',
  defaultPort,
  options: ['nat'],
};

const redlock: UrlScheme = {
  kind: 'redlock',
  name: 'redlock',
  tlsName: 'rediss+redlock',
  defaultPort,
  options: [],
  validate({ endpoints }) {
    const names = endpoints.map(displayEndpoint);
    const repeated = names.find((name, index) => names.indexOf(name) !== index);
    if (repeated === undefined) return undefined;
    return {
      problem: `names ${repeated} twice`,
      hint: 'name each server once: a majority requires independent servers',
    };
  },
};

export const redisSchemes: readonly UrlScheme[] = [standalone, sentinel, cluster, redlock];

/** One server of any topology as a standalone target, with the same account and TLS options. */
export function serverTarget(target: Target, endpoint: Endpoint): Target {
  return { ...target, scheme: standalone, kind: standalone.kind, endpoints: [endpoint] };
}
