/** The URL schemes of the Redis topologies. */
import {
  displayEndpoint,
  type Endpoint,
  type Target,
  type UrlScheme,
} from '../../base/domain/target.ts';
import { passwordHint } from '../../base/domain/client-options.ts';
import { clientOptions, databasePath, primaryOption, sentinelPath } from './client-options.ts';
import { sniffTopology } from './first-commands.ts';

const defaultPort = 6379;
const sentinelPort = 26379;
/** The number of hash slots in a Cluster. */
export const slotCount = 16_384;
const settings = ['user', 'password', 'ssl'] as const;

/** Sentinels have their own accounts. */
export const sentinelParams = {
  user: 'sentinel-user',
  passwordFile: 'sentinel-password-file',
} as const;

const standalone: UrlScheme = {
  kind: 'redis',
  name: 'redis',
  tlsName: 'rediss',
  aliases: ['valkey'],
  tlsAliases: ['valkeys', 'redis+ssl', 'redis+tls'],
  clientOptions,
  resolvePath: databasePath,
  commaOptions: true,
  addressVariables: [
    'REDIS_URL',
    'REDIS_TLS_URL',
    'REDIS_URI',
    'REDIS_ADDR',
    'VALKEY_URL',
    'SPRING_DATA_REDIS_URL',
  ],
  passwordVariable: 'REDISCLI_AUTH',
  failover: { lacksElection: true },
  inPrograms: {
    role: 'cache',
    lockRank: 5,
    usualVariable: 'REDIS_URL',
    settings,
    drivers: /redis|valkey|redlock|bullmq/i,
    customaryVariables: [
      'REDIS_URL',
      'SPRING_DATA_REDIS_HOST',
      'SPRING_DATA_REDIS_PORT',
      'SPRING_REDIS_HOST',
      'SPRING_REDIS_PORT',
    ],
    harmlessPath: /^\/\d+$/,
    quorum: { kind: 'redlock', minServers: 3 },
    sniff: sniffTopology,
    // A wrong guess only makes the program fail on a temporary server.
    topologyOf(words, ports) {
      if (/sentinel/i.test(words) || ports.includes(sentinelPort)) return 'redis-sentinel';
      return /cluster/i.test(words) && ports.length > 1 ? 'redis-cluster' : 'redis';
    },
  },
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

export const missingPasswordHint: string = passwordHint(standalone);

const sentinel: UrlScheme = {
  kind: 'redis-sentinel',
  name: 'redis+sentinel',
  tlsName: 'rediss+sentinel',
  aliases: ['redis-sentinel', 'sentinel', 'valkey+sentinel', 'valkey-sentinel'],
  tlsAliases: ['rediss-sentinel', 'valkeys+sentinel', 'valkeys-sentinel'],
  clientOptions: [primaryOption, ...clientOptions],
  fragmentOption: 'sentinelMasterId',
  resolvePath: sentinelPath,
  commaOptions: true,
  defaultPort: sentinelPort,
  announcedPort: defaultPort,
  options: ['nat', ...Object.values(sentinelParams)],
  pathPlaceholder: 'PRIMARY_NAME',
  primaryNameOf,
  failover: { electsLaggingReplica: true, replacesPausedPrimary: true },
  inPrograms: { role: 'lock-service', lockRank: 3, usualVariable: 'REDIS_SENTINELS', settings },
};

const cluster: UrlScheme = {
  kind: 'redis-cluster',
  name: 'redis+cluster',
  tlsName: 'rediss+cluster',
  aliases: ['redis-cluster', 'valkey+cluster', 'valkey-cluster'],
  tlsAliases: ['rediss-cluster', 'valkeys+cluster', 'valkeys-cluster'],
  clientOptions,
  resolvePath: databasePath,
  defaultPort,
  options: ['nat'],
  failover: { electsLaggingReplica: true, switchesWithoutLoss: true },
  inPrograms: { role: 'lock-service', lockRank: 4, usualVariable: 'REDIS_URL', settings },
};

const redlock: UrlScheme = {
  kind: 'redlock',
  name: 'redlock',
  tlsName: 'rediss+redlock',
  clientOptions,
  resolvePath: databasePath,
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

export const redisSchemes: readonly [UrlScheme, ...UrlScheme[]] = [
  standalone,
  sentinel,
  cluster,
  redlock,
];

/** One server of any topology as a standalone target, with the same account and TLS options. */
export function serverTarget(target: Target, endpoint: Endpoint): Target {
  return {
    ...target,
    scheme: standalone,
    kind: standalone.kind,
    endpoints: [endpoint],
    path: databaseOf(target),
  };
}

/** The path of a Sentinel target is `PRIMARY` or `PRIMARY/DATABASE`. */
export function primaryNameOf({ path }: Pick<Target, 'path'>): string {
  return path.replace(/\/\d+$/, '');
}

/** The database number as written in the URL, or an empty string. */
export function databaseOf(target: Target): string {
  return target.kind === sentinel.kind
    ? target.path.slice(primaryNameOf(target).length + 1)
    : target.path;
}
