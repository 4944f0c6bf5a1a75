/** Targets: URLs that name a lock service, parsed without any client library. */
import { UsageError } from './errors.ts';
import { blot, redactUrl } from './redact.ts';
import { anotherUrl, schemeHint, severalHint } from './target-hints.ts';

export const backendKinds = [
  'redis',
  'redis-sentinel',
  'redis-cluster',
  'redlock',
  'etcd',
  'zookeeper',
] as const;
export type BackendKind = (typeof backendKinds)[number];

/**
 * What the locks of scenarios live on: a kind of server, or `sql`, the database of the run's own
 * business resource, which only runs reach.
 */
export const serviceKinds = [...backendKinds, 'sql'] as const;
export type ServiceKind = (typeof serviceKinds)[number];

/** A secret that no message, report, JSON or debugger line prints. */
export class Secret {
  readonly #value: string;
  constructor(value: string) {
    this.#value = value;
  }
  reveal(): string {
    return this.#value;
  }
  toString(): string {
    return '***';
  }
  toJSON(): string {
    return '***';
  }
}

export interface Endpoint {
  /** IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
}

/** Whether only this machine reaches it. */
export function isLoopback({ host }: Endpoint): boolean {
  return /^(?:127(?:\.\d+){3}|::1|localhost)$/.test(host);
}

export interface TlsOptions {
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly serverName?: string;
}

/** Sentinels have users of their own. Without a name: the default user. */
export interface SentinelAccount {
  readonly username: string | undefined;
  readonly passwordFile: string | undefined;
}

export interface Target {
  readonly kind: ServiceKind;
  readonly endpoints: readonly [Endpoint, ...Endpoint[]];
  readonly tls: TlsOptions | undefined;
  readonly username: string | undefined;
  readonly password: Secret | undefined;
  /** Redis: database number; Sentinel: primary name; ZooKeeper: chroot; etcd: empty. No leading slash. */
  readonly path: string;
  /** ZooKeeper: AdminServer ports, one for all members or one each in their order. Empty: 8080. */
  readonly adminPorts: readonly number[];
  /** Sentinel and Cluster: where an address that the servers announce is reached from here. */
  readonly natMap: readonly NatEntry[];
  /** Undefined: the sentinels are asked by the account of the servers, or by none. */
  readonly sentinelAccount?: SentinelAccount | undefined;
}

export interface NatEntry {
  readonly announced: Endpoint;
  readonly reachable: Endpoint;
}

/** Where an announced address is reached from here: as mapped, else as announced. */
export function reachableAt(target: Target, announced: Endpoint): Endpoint {
  const entry = target.natMap.find(
    (one) => one.announced.host === announced.host && one.announced.port === announced.port,
  );
  return entry?.reachable ?? announced;
}

const schemes: Readonly<Record<string, { kind: BackendKind; port: number; tls: boolean }>> = {
  redis: { kind: 'redis', port: 6379, tls: false },
  rediss: { kind: 'redis', port: 6379, tls: true },
  'redis+sentinel': { kind: 'redis-sentinel', port: 26379, tls: false },
  'rediss+sentinel': { kind: 'redis-sentinel', port: 26379, tls: true },
  'redis+cluster': { kind: 'redis-cluster', port: 6379, tls: false },
  'rediss+cluster': { kind: 'redis-cluster', port: 6379, tls: true },
  redlock: { kind: 'redlock', port: 6379, tls: false },
  'rediss+redlock': { kind: 'redlock', port: 6379, tls: true },
  etcd: { kind: 'etcd', port: 2379, tls: false },
  etcds: { kind: 'etcd', port: 2379, tls: true },
  zk: { kind: 'zookeeper', port: 2181, tls: false },
};

/** Lock tables of SQL servers: planned, so that they deserve a better answer than a typing error. */
const laterSchemes = /^(?:sql|postgres|postgresql|mysql|mariadb):/;

export const tlsParams = {
  ca: 'caFile',
  cert: 'certFile',
  key: 'keyFile',
  servername: 'serverName',
} as const;

/**
 * Parses `scheme://[user[:password]@]host[:port][,host…][/path][?ca=FILE&cert=FILE&key=FILE&servername=NAME&admin=PORTS&nat=ANNOUNCED~REACHABLE
 * &sentinel-user=NAME&sentinel-password-file=FILE]`.
 * An `@` behind the host must be written %40: unescaped it may end a password that holds a `/`,
 * and half a password would be taken for a port and a path, and be shown.
 * @throws {UsageError} `bad-target`, naming what is wrong; a password is never in the message
 */
export function parseTarget(url: string): Target {
  const own = /^sql\+run:\/\/([\w.-]+):(\d+)$/.exec(url);
  if (own !== null) return runDatabaseAt({ host: own[1] ?? '', port: Number(own[2]) });
  const { scheme, credentials, hosts, path, query } = splitUrl(url);
  const [username, password] = splitCredentials(credentials, url);
  const endpoints = parseEndpoints(hosts, scheme, url);
  const given = parseOptions(query, url);
  checkOptions(given, scheme, url);
  const { tls, adminPorts, natMap, sentinelAccount } = given;
  return {
    kind: scheme.kind,
    endpoints,
    tls: scheme.tls ? (tls ?? {}) : undefined,
    username,
    password,
    path: decode(path, url),
    adminPorts,
    natMap,
    ...(sentinelAccount === undefined ? {} : { sentinelAccount }),
  };
}

/** The database of a run's own business resource, which serves there. */
export function runDatabaseAt(endpoint: Endpoint): Target {
  return {
    kind: 'sql',
    endpoints: [endpoint],
    tls: undefined,
    username: undefined,
    password: undefined,
    path: '',
    adminPorts: [],
    natMap: [],
  };
}

interface UrlParts {
  readonly scheme: { readonly kind: BackendKind; readonly port: number; readonly tls: boolean };
  readonly credentials: string | undefined;
  readonly hosts: string;
  readonly path: string;
  readonly query: string;
}

function splitUrl(url: string): UrlParts {
  const [, name = '', rest] = /^([a-z_+]+):\/\/(.*)$/s.exec(url) ?? [];
  const scheme = new Map(Object.entries(schemes)).get(name);
  if (laterSchemes.test(url)) {
    throw new UsageError(`"${redactUrl(url)}": SQL targets are not supported yet`, {
      code: 'target-not-supported',
      hint: `nothing was asked; supported are ${Object.keys(schemes).join('://, ')}://`,
      definite: true,
    });
  }
  if (scheme === undefined || rest === undefined) {
    throw bad(
      `"${redactUrl(url)}" is not a target URL`,
      schemeHint(url) ?? `use one of ${Object.keys(schemes).join('://, ')}://`,
    );
  }
  if (anotherUrl.test(rest)) throw bad(`"${redactUrl(url)}" names several targets`, severalHint);
  const match = /^(?:([^/?#]*)@)?([^/?#@]*)(?:\/([^?#@]*))?(?:\?([^#@]*))?$/.exec(rest);
  if (match === null) {
    throw bad(
      `"${redactUrl(url)}" has a character that must be escaped`,
      'in a user name or password write / ? # @ % as %2F %3F %23 %40 %25, behind the host # and @ as %23 and %40; or give the password by --password-file',
    );
  }
  const [, credentials, hosts = '', path = '', query = ''] = match;
  return { scheme, credentials, hosts, path, query };
}

function parseEndpoints(
  hosts: string,
  scheme: { readonly kind: BackendKind; readonly port: number },
  url: string,
): readonly [Endpoint, ...Endpoint[]] {
  const [first, ...rest] = hosts.split(',').map((host) => parseEndpoint(host, scheme.port, url));
  if (first === undefined || (rest.length > 0 && scheme.kind === 'redis')) {
    throw bad(
      `"${redactUrl(url)}" names several hosts`,
      'use redis+sentinel://, redis+cluster:// or redlock:// for several servers',
    );
  }
  const all = [first, ...rest].map(displayEndpoint);
  const twice = all.find((endpoint, at) => all.indexOf(endpoint) !== at);
  if (twice !== undefined && scheme.kind === 'redlock') {
    throw bad(
      `"${redactUrl(url)}" names ${twice} twice`,
      'name each server once: a majority is counted over servers that are independent',
    );
  }
  return [first, ...rest];
}

interface UrlOptions {
  readonly tls: TlsOptions | undefined;
  readonly adminPorts: readonly number[];
  readonly natMap: readonly NatEntry[];
  readonly sentinelAccount: SentinelAccount | undefined;
}

export const sentinelParams = {
  user: 'sentinel-user',
  passwordFile: 'sentinel-password-file',
} as const;

function parseOptions(query: string, url: string): UrlOptions {
  const tls: Record<string, string> = {};
  let adminPorts: readonly number[] = [];
  const natMap: NatEntry[] = [];
  const options = new URLSearchParams(query);
  for (const [name, value] of options) {
    const field = tlsParam(name);
    if (field !== undefined) tls[field] = value;
    else if (name === sentinelParams.user || name === sentinelParams.passwordFile) continue;
    else if (name === 'admin') adminPorts = value.split(',').map((port) => parsePort(port, url));
    else if (name === 'nat') natMap.push(parseNat(value, url));
    else {
      throw bad(
        `"${redactUrl(url)}" has an unknown option "${name}"`,
        `known options: ${[...Object.keys(tlsParams), 'admin', 'nat', ...Object.values(sentinelParams)].join(', ')}`,
      );
    }
  }
  return {
    tls: Object.keys(tls).length === 0 ? undefined : tls,
    adminPorts,
    natMap,
    sentinelAccount: parseSentinelAccount(options),
  };
}

function parseSentinelAccount(options: URLSearchParams): SentinelAccount | undefined {
  const username = options.get(sentinelParams.user) ?? undefined;
  const passwordFile = options.get(sentinelParams.passwordFile) ?? undefined;
  if (username === undefined && passwordFile === undefined) return undefined;
  return { username, passwordFile };
}

function parseNat(text: string, url: string): NatEntry {
  const [announced, reachable, ...more] = text.split('~');
  if (announced === undefined || reachable === undefined || more.length > 0) {
    throw bad(
      `"${redactUrl(url)}" has nat=${text}`,
      'write nat=10.0.0.1:6379~localhost:16379: the announced address, then the reachable one',
    );
  }
  const endpoint = (part: string): Endpoint => parseEndpoint(part, 6379, url);
  return { announced: endpoint(announced), reachable: endpoint(reachable) };
}

function checkOptions(
  { tls, natMap, sentinelAccount }: UrlOptions,
  scheme: { readonly kind: BackendKind; readonly tls: boolean },
  url: string,
): void {
  if (!scheme.tls && tls !== undefined) {
    throw bad(
      `"${redactUrl(url)}" has TLS options on a clear-text scheme`,
      'use the TLS form of the scheme, such as rediss:// or etcds://',
    );
  }
  if (natMap.length > 0 && scheme.kind !== 'redis-sentinel' && scheme.kind !== 'redis-cluster') {
    throw bad(
      `"${redactUrl(url)}" has nat= on a target that announces no addresses`,
      'nat= is for redis+sentinel:// and redis+cluster://',
    );
  }
  if (sentinelAccount !== undefined && scheme.kind !== 'redis-sentinel') {
    throw bad(
      `"${redactUrl(url)}" has an account for sentinels on a target without them`,
      'sentinel-user= and sentinel-password-file= are for redis+sentinel://',
    );
  }
}

function tlsParam(name: string): string | undefined {
  return new Map<string, string>(Object.entries(tlsParams)).get(name);
}

function parsePort(text: string, url: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port < 1 || port > 65_535) {
    // In `user:123456` without a host, the number is a password.
    const port = /^\d{6,}$/.test(text) ? 'an invalid port' : `port ${text}`;
    throw bad(`"${redactUrl(url)}" has ${port}`, 'ports go from 1 to 65535');
  }
  return port;
}

function parseEndpoint(text: string, defaultPort: number, url: string): Endpoint {
  const match = /^(?:\[([0-9a-fA-F:.%]+)\]|([^:=[\]\s\p{C}]+))(?::(\d+))?$/u.exec(text);
  const host = match?.[1] ?? match?.[2];
  if (host === undefined || host === '') {
    throw bad(
      `"${redactUrl(url)}" has no valid host`,
      'write host or host:port, IPv6 as [::1]:6379',
    );
  }
  const port = match?.[3] === undefined ? defaultPort : parsePort(match[3], url);
  return { host, port };
}

function splitCredentials(
  text: string | undefined,
  url: string,
): [string | undefined, Secret | undefined] {
  if (text === undefined || text === '') return [undefined, undefined];
  const colon = text.indexOf(':');
  const user = colon === -1 ? text : text.slice(0, colon);
  const password = colon === -1 ? blot : text.slice(colon + 1);
  return [
    user === '' || user === blot ? undefined : decode(user, ''),
    password === blot ? undefined : new Secret(decode(password, url)),
  ];
}

function decode(text: string, url: string): string {
  try {
    return decodeURIComponent(text);
  } catch (cause) {
    throw new UsageError(`"${redactUrl(url)}" has a broken %-escape`, {
      code: 'bad-target',
      hint: 'write % as %25',
      cause,
      definite: true,
    });
  }
}

function bad(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-target', hint, definite: true });
}

const schemeOf: Readonly<Record<ServiceKind, readonly [clear: string, tls: string]>> = {
  redis: ['redis', 'rediss'],
  'redis-sentinel': ['redis+sentinel', 'rediss+sentinel'],
  'redis-cluster': ['redis+cluster', 'rediss+cluster'],
  redlock: ['redlock', 'rediss+redlock'],
  etcd: ['etcd', 'etcds'],
  zookeeper: ['zk', 'zk'],
  sql: ['sql+run', 'sql+run'],
};

/**
 * A target as a URL for people, with its options left out: `name:***@` where a password was given, and
 * `***@` for a word alone (see redact.ts). `parseTarget` reads it back, and takes `***` for not given.
 */
export function displayTarget(target: Target): string {
  const user = shownUser(target);
  if (user === undefined || user === blot) return targetUrl(target, user ?? '');
  return targetUrl(target, `${encodeURIComponent(user)}:${blot}`);
}

/** The user name, where it is surely one; `***` for a word alone. */
export function shownUser({ username, password }: Target): string | undefined {
  return username === undefined || password !== undefined ? username : blot;
}

/** @param account what stands before the `@`, escaped; empty: none */
export function targetUrl(target: Target, account: string): string {
  const [clear, tls] = schemeOf[target.kind];
  const user = account === '' ? '' : `${account}@`;
  const path = target.path === '' ? '' : `/${encodePath(target.path)}`;
  const hosts = target.endpoints.map(displayEndpoint).join(',');
  return `${target.tls === undefined ? clear : tls}://${user}${hosts}${path}`;
}

function encodePath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/');
}

export function displayEndpoint(endpoint: Endpoint): string {
  const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host;
  return `${host}:${endpoint.port}`;
}
