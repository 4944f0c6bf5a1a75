/** A target is a lock service and the account to use on it. Its text form is a URL. */
import type { ProgramTraits } from './program-traits.ts';
import { blot } from './redact.ts';

/** A topology of a lock system, such as `redis-cluster`. It appears in JSON and in stored files. */
export type TargetKind = string;

/** Why a URL is invalid. `problem` continues a sentence that starts with the URL. */
export interface UrlProblem {
  readonly problem: string;
  readonly hint: string;
}

/** Values for `UrlScheme.resolvePath`, such as a database number. */
export type PathParts = Readonly<Record<string, string>>;

/** What an option of a client library means for the target. */
export interface ClientSetting {
  readonly username?: string;
  readonly password?: Secret;
  readonly usesTls?: boolean;
  readonly tls?: TlsOptions;
  readonly pathParts?: PathParts;
  /** Added to `Target.options`. The scheme must accept these names again, because stored URLs use them. */
  readonly options?: Readonly<Record<string, string>>;
}

export interface ClientOption {
  /** Matches the name in lower case and without `_`, `-` and `.`. */
  readonly names: RegExp;
  /** Describes the valid values, if some are invalid. */
  readonly expected?: string;
  /** Returns undefined for an invalid value. */
  read(value: string): ClientSetting | undefined;
}

/** How a topology replaces its primary. */
export interface FailoverTraits {
  /** Only a command of the user promotes a replica. */
  readonly lacksElection?: true;
  /** A replica is elected, and may lack the last writes unless the client waited for it. */
  readonly electsLaggingReplica?: true;
  /** A planned switchover stops the writes to the old primary first, and so loses none. */
  readonly switchesWithoutLoss?: true;
  /** A primary whose writes are paused can be taken for dead, and replaced. */
  readonly replacesPausedPrimary?: true;
}

/** The URL form of one topology. */
export interface UrlScheme {
  readonly kind: TargetKind;
  /** The text before `://`. */
  readonly name: string;
  /** The name that selects TLS, if the scheme has one. */
  readonly tlsName?: string;
  /** What client libraries write instead of `name`. An alias may start with `jdbc:`. */
  readonly aliases?: readonly string[];
  readonly tlsAliases?: readonly string[];
  /** The query options of client libraries. The first one that matches applies. */
  readonly clientOptions?: readonly ClientOption[];
  /** The options that hints list, if they are client options. */
  readonly mainOptions?: readonly string[];
  /** The client option whose value may be written after `#`. */
  readonly fragmentOption?: string;
  /** Some clients write `host:port,option=value`. */
  readonly commaOptions?: true;
  /** Environment variables that hold the address for other clients. Used only in hints. */
  readonly addressVariables?: readonly string[];
  /** The environment variable that holds the password for other clients. */
  readonly passwordVariable?: string;
  /** Reads `passwordVariable` if no password is given. Otherwise it appears only in hints. */
  readonly readsPasswordVariable?: true;
  /** Every login has a user name, so a lone word before a working URL's `@` is not a password. */
  readonly requiresUser?: true;
  readonly defaultPort: number;
  /** The default port in `nat=`, if it differs from `defaultPort`. */
  readonly announcedPort?: number;
  /** The query options that it accepts in addition to the TLS options. */
  readonly options: readonly string[];
  /** A placeholder for the path in hints, if a path is required. */
  readonly pathPlaceholder?: string;
  /** Only fencepost's own processes use it: it is left out of help and hints. */
  readonly internal?: true;
  readonly failover?: FailoverTraits;
  /** Absent if detection never selects this topology. */
  readonly inPrograms?: ProgramTraits;
  /** Combines the path of the URL with the parts that client options supply. */
  resolvePath?(path: string, parts: PathParts): string | UrlProblem;
  /** The name by which clients ask for the primary, if the topology has one. */
  readonly primaryNameOf?: (target: Target) => string;
  /** Applies the rules that are specific to this topology. */
  validate?(target: Target): UrlProblem | undefined;
}

/** Looks up the text before `://`, ignoring case. */
export function findScheme(
  text: string,
  schemes: readonly UrlScheme[],
): { readonly scheme: UrlScheme; readonly usesTls: boolean } | undefined {
  const name = text.toLowerCase();
  for (const scheme of schemes) {
    const usesTls = [scheme.tlsName, ...(scheme.tlsAliases ?? [])].includes(name);
    if (usesTls || [scheme.name, ...(scheme.aliases ?? [])].includes(name))
      return { scheme, usesTls };
  }
  return undefined;
}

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

/** Whether the endpoint is reachable only from this machine. */
export function isLoopback({ host }: Pick<Endpoint, 'host'>): boolean {
  return /^(?:127(?:\.\d+){3}|::1|localhost)$/.test(host);
}

export interface TlsOptions {
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly serverName?: string;
  /** `ca` skips the host name check. `none` accepts any certificate. By default, both are checked. */
  readonly verify?: 'ca' | 'none';
}

export interface Target {
  readonly scheme: UrlScheme;
  /** The kind of `scheme`. */
  readonly kind: TargetKind;
  readonly endpoints: readonly [Endpoint, ...Endpoint[]];
  readonly tls: TlsOptions | undefined;
  readonly username: string | undefined;
  readonly password: Secret | undefined;
  /** Without the leading slash. The system defines its meaning, such as a database or a chroot. */
  readonly path: string;
  /** From `nat=`: the local addresses of the addresses that the servers announce. */
  readonly natMap: readonly NatEntry[];
  /** The other query options of the scheme. They never hold a secret. */
  readonly options: Readonly<Record<string, string>>;
}

export interface NatEntry {
  readonly announced: Endpoint;
  readonly reachable: Endpoint;
}

/** Applies the NAT map to an announced address. An unmapped address is returned unchanged. */
export function reachableAt(target: Target, announced: Endpoint): Endpoint {
  const entry = target.natMap.find(
    (one) => one.announced.host === announced.host && one.announced.port === announced.port,
  );
  return entry?.reachable ?? announced;
}

export const tlsParams = {
  ca: 'caFile',
  cert: 'certFile',
  key: 'keyFile',
  servername: 'serverName',
} as const;

/**
 * Formats a target for display, without options. Shows `name:***@` if there is a password, and
 * `***@` for a lone word (see redact.ts). `parseTarget` accepts the result and treats `***` as
 * absent.
 */
export function displayTarget(target: Target): string {
  const user = shownUser(target);
  if (user === undefined || user === blot) return targetUrl(target, user ?? '');
  return targetUrl(target, `${encodeURIComponent(user)}:${blot}`);
}

/** Returns the user name, or `***` for a lone word, which may be a password. */
export function shownUser({ username, password }: Target): string | undefined {
  return username === undefined || password !== undefined ? username : blot;
}

/** @param account the escaped text before the `@`, or empty for none */
export function targetUrl(target: Target, account: string): string {
  const { name, tlsName = name } = target.scheme;
  const user = account === '' ? '' : `${account}@`;
  const path = target.path === '' ? '' : `/${encodePath(target.path)}`;
  const hosts = target.endpoints.map(displayEndpoint).join(',');
  return `${target.tls === undefined ? name : tlsName}://${user}${hosts}${path}`;
}

function encodePath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/');
}

export function displayEndpoint(endpoint: Endpoint): string {
  const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host;
  return `${host}:${endpoint.port}`;
}

/** Compares host names without resolving them. DNS ignores case and a final dot. */
export function sharesEndpoint(a: Target, b: Target): boolean {
  const comparable = ({ host, port }: Endpoint): string =>
    displayEndpoint({ host: host.toLowerCase().replace(/\.$/, ''), port });
  return a.endpoints.some((one) => b.endpoints.map(comparable).includes(comparable(one)));
}

/** Keeps the first of each address. */
export function distinctEndpoints(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  const names = endpoints.map(displayEndpoint);
  return endpoints.filter((one, at) => names.indexOf(displayEndpoint(one)) === at);
}
