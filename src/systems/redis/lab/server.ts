/** Configuration, readiness checks and queries for a lab's redis-server in any role. */
import { join } from 'node:path';
import type { UncopiedState } from '../../../chaos/lab/lab.ts';
import { portTaken } from '../../../chaos/lab/entrance.ts';
import {
  serverFolder,
  type Entrance,
  type LabDeployment,
  type ServerPlan,
} from '../../../chaos/lab/plan.ts';
import { requireProgram } from '../../../chaos/lab/programs.ts';
import { findRedis } from './program.ts';
import { queryRedis } from './query.ts';
import { askEntranceThread } from '../client/entrance-thread.ts';
import { noteRelayedClient } from '../client/relayed-clients.ts';

/** One configuration line. Names may repeat. */
export type Directive = readonly [name: string, value: string];

export interface RedisPart {
  readonly name: string;
  readonly port: number;
  readonly otherPorts?: Readonly<Record<string, number>>;
  /** In addition to the bind, port, TLS and dir directives. */
  readonly directives: readonly Directive[];
  readonly sentinel?: boolean;
}

/** Data survives SIGKILL in the page cache, so fsync is not needed. */
const dataDefaults = {
  save: '',
  appendonly: 'yes',
  appendfsync: 'no',
  'repl-diskless-sync-delay': '0',
};

/** A data server's configuration: the lab's defaults, overridden by the user's options. */
export function dataDirectives({ spec }: LabDeployment): readonly Directive[] {
  const password = spec.options['requirepass'];
  return [
    ...Object.entries({ ...dataDefaults, ...spec.options }),
    // A replica authenticates as the default user.
    ...(password === undefined ? [] : [['masterauth', password] as const]),
  ];
}

export function planRedisServer(deployment: LabDeployment, part: RedisPart): ServerPlan {
  const program = requireProgram(findRedis(deployment.env), 'redis-server', 'redis');
  const home = join(deployment.folder, part.name);
  const dataDir = join(home, 'data');
  const configFile = join(home, 'redis.conf');
  const directives: readonly Directive[] = [
    ['bind', '127.0.0.1'],
    ...portDirectives(deployment, part),
    ['dir', dataDir],
    ...part.directives,
  ];
  // Replicas and clusters record the addresses of their peers.
  const isPortable = deployment.spec.members === 1 || deployment.spec.system === 'redlock';
  return {
    name: part.name,
    port: part.port,
    otherPorts: part.otherPorts ?? {},
    dataDir,
    logFile: join(home, 'log'),
    file: program.file,
    args: part.sentinel === true ? [configFile, '--sentinel'] : [configFile],
    env: program.env,
    entrance: deployment.spec.isPrivate === true ? entranceFor(deployment) : undefined,
    files: {
      [configFile]: directives
        .map(([name, value]) => `${name} ${value === '' ? '""' : value}\n`)
        .join(''),
    },
    isReady: async () =>
      /^(\+PONG|-NOAUTH|-NOPERM)/m.test(await request(deployment, part.port, [['PING']])),
    stopSignal: isPortable ? 'SIGTERM' : undefined,
    uncopiedState: () => readUncopied(deployment, part.port, isPortable),
  };
}

function entranceFor({ spec }: LabDeployment): Entrance {
  const to = { socket: 'socket' };
  if (spec.system !== 'redis-sentinel') return { to, introduce: noteRelayedClient };
  return {
    to,
    async open({ port, logFile }) {
      const { error } = await askEntranceThread({ verb: 'open', port, logFile, to });
      if (error !== undefined) throw portTaken(port, error);
      return () => void askEntranceThread({ verb: 'close', port });
    },
  };
}

/** A TTL also runs out while the data is saved, which is for a day at most. */
const countExpiring = `local count = 0
for database in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
  redis.pcall('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local ttlS = redis.call('TTL', key)
    if ttlS >= 0 and ttlS < 2 * 86400 then count = count + 1 end
  end
end
return count`;

async function readUncopied(
  deployment: LabDeployment,
  port: number,
  isPortable: boolean,
): Promise<UncopiedState> {
  const read = (...command: readonly string[]): Promise<string> =>
    request(deployment, port, [command]);
  const lines = ((await read('CONFIG', 'GET', '*')) + (await read('ACL', 'LIST'))).split('\n');
  return {
    settings: lines.sort().join(),
    ...(isPortable
      ? { 'keys that expire within two days': await read('EVAL', countExpiring, '0') }
      : { data: (await read('INFO', 'keyspace')) + (await read('FUNCTION', 'LIST')) }),
  };
}

function portDirectives({ tls, spec }: LabDeployment, part: RedisPart): readonly Directive[] {
  const { port } = part;
  if (spec.isPrivate === true) return socketDirectives(part);
  if (tls === undefined) return [['port', String(port)]];
  return [
    ['port', '0'],
    ['tls-port', String(port)],
    ['tls-ca-cert-file', tls.caFile],
    ['tls-cert-file', tls.certFile],
    ['tls-key-file', tls.keyFile],
    ['tls-auth-clients', 'optional'],
    ['tls-replication', 'yes'],
  ];
}

/** The server announces the port of its entrance. Its socket is beside the data folder, which faults copy. */
function socketDirectives({ port, sentinel, otherPorts }: RedisPart): readonly Directive[] {
  const bus = otherPorts?.['bus'];
  return Object.entries({
    port: '0',
    unixsocket: `${serverFolder}/../socket`,
    ...(sentinel === true
      ? { sentinel: `announce-port ${port}` }
      : { 'replica-announce-ip': '127.0.0.1', 'replica-announce-port': String(port) }),
    ...(bus !== undefined && {
      'cluster-port': String(bus),
      'cluster-announce-port': String(port),
    }),
  });
}

/** This process relays the request, and may be busy starting other labs. */
const relayedTimeoutMs = 20_000;

/**
 * Sends commands, after AUTH if the lab has a password, and returns the raw replies. A server that
 * is loading its data replies with LOADING.
 */
export function request(
  { spec, tls }: LabDeployment,
  port: number,
  commands: readonly (readonly string[])[],
): Promise<string> {
  const password = spec.options['requirepass'];
  const auth = password === undefined ? [] : [['AUTH', password]];
  const timeoutMs = spec.isPrivate === true ? relayedTimeoutMs : undefined;
  return queryRedis(port, [...auth, ...commands], tls !== undefined, timeoutMs);
}

/** Whether the lab's account was denied access, which makes readiness checks impossible. */
export function isLockedOut(answer: string): boolean {
  return /^-(NOAUTH|NOPERM|WRONGPASS)/m.test(answer);
}

/** The lab's client URL: `scheme://127.0.0.1:port,…/path?ca=…`. */
export function labUrl(
  { tls }: LabDeployment,
  [clear, secured]: readonly [clear: string, secured: string],
  ports: readonly number[],
  path = '',
): string {
  const hosts = ports.map((port) => `127.0.0.1:${port}`).join(',');
  if (tls === undefined) return `${clear}://${hosts}${path}`;
  return `${secured}://${hosts}${path}?ca=${encodeURIComponent(tls.caFile)}`;
}
