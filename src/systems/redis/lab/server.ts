/** Configuration, readiness checks and queries for a lab's redis-server in any role. */
import { join } from 'node:path';
import type { LabDeployment, ServerPlan } from '../../../lab/plan.ts';
import { requireProgram } from '../../../lab/programs.ts';
import { findRedis } from './program.ts';
import { queryRedis } from './query.ts';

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
    ...portDirectives(deployment, part.port),
    ['dir', dataDir],
    ...part.directives,
  ];
  return {
    name: part.name,
    port: part.port,
    otherPorts: part.otherPorts ?? {},
    dataDir,
    logFile: join(home, 'log'),
    file: program.file,
    args: part.sentinel === true ? [configFile, '--sentinel'] : [configFile],
    env: program.env,
    files: {
      [configFile]: directives
        .map(([name, value]) => `${name} ${value === '' ? '""' : value}\n`)
        .join(''),
    },
    isReady: async () =>
      /^(\+PONG|-NOAUTH|-NOPERM)/m.test(await request(deployment, part.port, [['PING']])),
  };
}

function portDirectives({ tls }: LabDeployment, port: number): readonly Directive[] {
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
  return queryRedis(port, [...auth, ...commands], tls !== undefined);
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
