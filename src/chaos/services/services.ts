/** What application tests require of a lock system and of a dependency. `systems/` implements it. */
import type { TestedServer } from '../model/app-report.ts';
import type { SchemaLinks } from './schema-links.ts';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ConnectionOptions } from 'node:tls';
import type { Feature } from '../../base/domain/feature.ts';
import type { Endpoint, Target, TargetKind } from '../../base/domain/target.ts';
import type { FileEntry } from '../../locks/conventions/custom/entry.ts';
import type { Listener } from '../proxy/listen.ts';
import type { Endpoints, Topology } from '../proxy/proxy-group.ts';
import type {
  LockSession,
  ProxyRoutes,
  RequestValve,
  WireRequest,
  OpenWireProxy,
} from '../proxy/wire.ts';
import type { KeyConnection } from '../protocol/key-access.ts';
import type { ReadContents } from './server-contents.ts';
import type { ServerData, SharedQueue } from './server-data.ts';
import type { ServerFault } from '../server-faults/fault.ts';

/** The timeout of fencepost's own requests to a service. */
export const serviceTimeoutMs = 10_000;

/** One or more servers, each of which the program reaches through a proxy. */
export interface Service extends DirectConnection {
  openProxy(valve: RequestValve, routes: ProxyRoutes): Promise<Listener>;
  /** The test restores the keys that are written through its proxies, so steps use them too. */
  readonly hasOwnKeys?: true;
}

/** The direct connection that fencepost uses to prepare and inspect a server. */
export interface DirectConnection {
  readonly tls?: ConnectionOptions | undefined;
  /** What it speaks, as ALPN names it, unless that is only HTTP/1.1. */
  readonly protocols?: readonly string[];
  /** The address of the first server. */
  readonly endpoint: Endpoint;
  /** Absent if there can be only one server. */
  readonly topology?: Topology;
  /** The URL that client libraries accept, with credentials: of `proxies`, or else of the servers. */
  url(...proxies: readonly Endpoint[]): string;
  /** Deletes all data. Called only on lab servers. */
  erase(): Promise<void>;
  /** Counts the data on the user's server. An HTTP or SMTP dependency has none. */
  readonly readContents: ReadContents;
  /** Absent for an HTTP or SMTP dependency. */
  readonly data?: ServerData;
  /** Present on the user's server, if it can hold the queue of a worker. */
  readonly sharedQueue?: SharedQueue | undefined;
  /** Absent if its records cannot be read as leases. */
  readonly store?: LockStore;
  /** Asks the server. Absent for an HTTP or SMTP dependency. */
  readonly describe?: () => Promise<ServerDescription>;
  readonly watchWrites?: WatchWrites;
  /** Addresses for the commands that have no proxy, if the temporary servers would refuse their login. */
  readonly relays?: Endpoints | undefined;
  /**
   * Present on a temporary server that would refuse the account or the database of the program's own configuration.
   * Returns the connection to join to the server, or to its proxy, in place of `client`.
   */
  readonly adaptLogin?: AdaptLogin | undefined;
  close(): Promise<void>;
  readonly sql?: SqlAccess;
}

export type AdaptLogin = (client: Socket, to: 'server' | 'proxy') => Duplex | Promise<Duplex>;

export interface ServerDescription extends Omit<TestedServer, 'name'> {
  /** A setting that can hide a race. */
  readonly caveat?: string | undefined;
}

/**
 * Call it before a request whose reply may not show whether it wrote, and its result afterwards. That
 * tells whether any client has written meanwhile, or returns undefined if the server does not show it.
 */
export type WatchWrites = (request: WireRequest) => Promise<() => Promise<boolean | undefined>>;

export type SqlRow = Readonly<Record<string, string | null>>;

/** The templates that a database has in addition to its address. */
export const loginFields = ['jdbcUrl', 'user', 'password', 'database'] as const;
export type SqlLogin = Readonly<Record<(typeof loginFields)[number], string>>;

export type TextColumn = Readonly<Record<'name' | 'table' | 'quotedName' | 'quotedTable', string>>;

/** Every request rejects with a `FencepostError`. */
export interface SqlAccess {
  login(proxy?: Endpoint): SqlLogin;
  /** The message of a failed statement begins with `line N: `. `signal` closes the connection. */
  execute(script: string, signal?: AbortSignal): Promise<void>;
  /** Runs one statement in a read-only transaction. */
  query(statement: string): Promise<readonly SqlRow[]>;
  /** The connections that hold a database lock for which one of `backendIds` is waiting. */
  blockers(backendIds: readonly number[]): Promise<readonly number[]>;
  readLinks(): Promise<SchemaLinks>;
  readTextColumns(): Promise<readonly TextColumn[]>;
  /** The database and schema that the server reports for a new session, as text for a notice. */
  describeLocation(): Promise<string>;
}

/** One holder or waiter in a lock record. */
export interface LockEntry {
  /** The key or node of the entry, if a record can have several. */
  readonly path?: string;
  /** Distinguishes the entries of a record. It may be an owner token, and is never stored. */
  readonly id: string;
  readonly waiting: boolean;
  /** Independent servers: it is `waiting` because too few of them have it. */
  readonly minority?: boolean;
  /**
   * - `server`: a TTL, lease or session, or a time in a row
   * - `client`: a deadline in the value, which clients compare
   * - `connection`: a database session, which has no timeout
   */
  readonly expiry: 'server' | 'client' | 'connection' | 'never';
  /** Time left, if the server reports it. */
  readonly ttlMs?: number | undefined;
  /** The exact deadline on the server's clock, if the server reports it. */
  readonly expiresAtMs?: number | undefined;
  /** Its clients may take it over this much before that time. */
  readonly errorMs?: number;
  readonly sessionId?: bigint | undefined;
  /** The value of a key that has only one. Never stored. */
  readonly value?: string;
  /** The value of a field, or the score of a member. Never stored. */
  readonly content?: string;
  /** Lease row: its name and owner, which the transaction that acquired it must have sent. */
  readonly values?: readonly string[];
}

/** What the conventions say about a record. `auxiliary`: a library keeps it for its own purposes. */
export type RecordKind = 'lock' | 'auxiliary' | undefined;

/** How an SQL statement uses the database that contains the lock. */
export type TableUse = Readonly<
  Record<'namesLease' | 'writesLease' | 'callsLock' | 'business' | 'changesSchema', boolean>
>;

/** Lease rows and session locks. Statements are not parsed for names, so all locks are read. */
export interface LeaseTables {
  /** Finds the tables again, after the schema may have changed. */
  discover(): Promise<void>;
  /** The committed rows and the session locks that are held, by record. */
  readAll(): Promise<ReadonlyMap<string, readonly LockEntry[]>>;
  useOf(request: WireRequest): TableUse;
  isLeaseTable(name: string): boolean;
  /** A hint for a program that sent these statements and acquired no row. */
  whyNoLock(requests: readonly WireRequest[]): string | undefined;
}

/**
 * Reads and ends locks over a separate connection, without knowing the lock library. A record is a
 * key or a queue of keys, in a notation that only the store and its codec interpret.
 */
export interface LockStore {
  readonly tables?: LeaseTables;
  nameOf(record: string): string;
  /** The queue with the same name as this key, if that can be a lock while the key is data. */
  queueOf?(record: string): string | undefined;
  /** Absent if the conventions of the system add nothing to the name and the use of a record. */
  kindOf?(record: string, entry: LockEntry): RecordKind;
  /** Records that may match a name or glob. The search is bounded. */
  find(pattern: string): Promise<readonly string[]>;
  read(record: string): Promise<readonly LockEntry[]>;
  /** On the user's server: whether the test has created the key of an entry, and no other client has written it. */
  isOwn?(record: string, entry: LockEntry): Promise<boolean>;
  /** Ends the leases of `entries`, and deletes those that have none. Never affects other entries. */
  end(
    record: string,
    entries: readonly LockEntry[],
    sessions: readonly LockSession[],
  ): Promise<void>;
  /** Ends a lease or a session, even if it has no entry. @returns whether the server confirmed that */
  endSession?(session: LockSession): Promise<boolean>;
  /** Renews the lease of `entries`, if they are still there. */
  readonly prolong?:
    | ((record: string, entries: readonly LockEntry[], leaseMs: number) => Promise<void>)
    | undefined;
  /** Adds a waiter in the format of `holder`. @returns the function that removes it, or undefined if the record is no queue */
  enqueue?(record: string, holder: LockEntry): Promise<(() => Promise<unknown>) | undefined>;
}

export interface LockConnection extends DirectConnection, KeyConnection {
  readonly store: LockStore;
  /** Asks which server takes the writes now. Absent if that is the first seed. */
  readonly findPrimary?: () => Promise<Endpoint | undefined>;
}

export type LockService = LockConnection & Service;

/** `temporary`: the lab has started the server for this test. */
export type ServerOrigin = 'temporary' | 'user';

/** Each function connects, and rejects with a `FencepostError` if the server does not answer. */
export interface AppSupport {
  readonly openLock: (
    target: Target,
    convention?: object,
    origin?: ServerOrigin,
  ) => Promise<LockConnection>;
  /** For a worker whose file declares no lock. @returns undefined if the server cannot have its leases */
  readonly openJobLeases?: (
    target: Target,
  ) => Promise<{ readonly store: LockStore; close(): unknown } | undefined>;
  /** @param statements normalized @returns a `lock.convention`, if they seem to claim a row for a worker */
  readonly suggestClaim?: (statements: readonly string[]) => string | undefined;
  /** Present if the system takes `lock.convention`. Reports its problems to `entry`. */
  readonly checkConvention?: (convention: object, entry: FileEntry) => void;
  /** The server faults that only this system has. */
  readonly serverFaults?: () => Promise<readonly ServerFault[]>;
  /** Present if the system can be the `type` of a dependency. */
  readonly dependency?: {
    readonly urlPattern: RegExp;
    /** Its connections have `sql`. */
    readonly sql?: true;
    /** Its scripts may contain the result of `escapeBytes`. */
    readonly binaryScripts?: boolean;
    open(url: string, origin?: ServerOrigin): Promise<DirectConnection>;
    /** Creates the database that these scripts select on a temporary server, and returns its URL. */
    urlForScripts?(url: string, scripts: readonly string[]): Promise<string>;
  };
}

export type AppSystem = AppSupport & {
  readonly wire: Feature<OpenWireProxy>;
  /** Its topologies. */
  readonly kinds: readonly TargetKind[];
};

/** By system ID. */
export type AppSystems = ReadonlyMap<string, AppSystem>;

/** The names that can take a role in a test: topologies for the lock, and otherwise system IDs. */
export function systemsFor(systems: AppSystems, role: 'lock' | 'dependency' | 'sql'): string[] {
  if (role === 'lock') return [...systems.values()].flatMap(({ kinds }) => kinds);
  return [...systems]
    .filter(([, { dependency }]) => (role === 'sql' ? dependency?.sql : dependency) !== undefined)
    .map(([id]) => id);
}

export function topologyOfConnection({ topology, endpoint }: DirectConnection): Topology {
  return topology ?? { seeds: [endpoint] };
}

/** The host and port of a URL. */
export function endpointOf({ hostname, port }: URL, defaultPort: number): Endpoint {
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? defaultPort : Number(port) };
}
