/** What application tests require of a lock system and of a dependency. `systems/` implements it. */
import type { ConnectionOptions } from 'node:tls';
import type { Endpoint, Target } from '../../domain/target.ts';
import type { Listener } from '../../proxy/listen.ts';
import { Tap } from '../../proxy/tap.ts';
import type { LockSession, RequestGate, WireCodec } from '../../proxy/wire.ts';
import { rawFraming } from '../../proxy/framing.ts';
import { startTcpProxy } from '../../proxy/tcp-proxy.ts';

/** The timeout of fencepost's own requests to a service. */
export const serviceTimeoutMs = 10_000;

/** A server that the program reaches through a proxy. */
export interface Service {
  /** The server's own address. */
  readonly endpoint: Endpoint;
  /** The URL that client libraries accept, with credentials: of `proxy`, or else of the server. */
  url(proxy?: Endpoint): string;
  openProxy(gate: RequestGate): Promise<Listener>;
  /** Deletes all data. Called only on lab servers. */
  erase(): Promise<void>;
  close(): Promise<void>;
  readonly sql?: SqlAccess;
}

export type SqlRow = Readonly<Record<string, string | null>>;

/** Every method rejects with a `FencepostError`. */
export interface SqlAccess {
  execute(script: string): Promise<void>;
  /** Runs one statement in a read-only transaction. */
  query(statement: string): Promise<readonly SqlRow[]>;
  /** The connections that hold a database lock for which one of `backendIds` is waiting. */
  blockers(backendIds: readonly number[]): Promise<readonly number[]>;
}

/** One holder or waiter in a lock record. */
export interface LockEntry {
  /** Distinguishes the entries of a record. It may be an owner token, and is never stored. */
  readonly id: string;
  readonly waiting: boolean;
  /** `server`: a TTL, lease or session. `client`: a deadline in the value, which clients compare. */
  readonly expiry: 'server' | 'client' | 'never';
  /** Time left, if the server reports it. */
  readonly ttlMs?: number | undefined;
  /** The exact deadline on the server's clock, if the server reports it. */
  readonly expiresAtMs?: number | undefined;
  readonly sessionId?: bigint | undefined;
}

/**
 * Reads and ends locks over a separate connection, without knowing the lock library. A record is a
 * key or a queue of keys, in a notation that only the store and its codec interpret.
 */
export interface LockStore {
  nameOf(record: string): string;
  /** Records that may match a name or glob. The search is bounded. */
  find(pattern: string): Promise<readonly string[]>;
  read(record: string): Promise<readonly LockEntry[]>;
  /** Ends the leases of `entries`, and deletes those that have none. Never affects other entries. */
  end(
    record: string,
    entries: readonly LockEntry[],
    sessions: readonly LockSession[],
  ): Promise<void>;
}

export interface LockService extends Service {
  readonly store: LockStore;
}

/** Each function connects, and rejects with a `FencepostError` if the server does not answer. */
export interface ServiceRegistry {
  readonly locks: Readonly<Record<string, (target: Target) => Promise<LockService>>>;
  readonly dependencies: Readonly<Record<string, (url: string) => Promise<Service>>>;
}

/** A TCP fault proxy whose connections are decoded and gated. */
export function startGatedProxy(
  upstream: Endpoint,
  tls: ConnectionOptions | undefined,
  newCodec: () => WireCodec,
  gate: RequestGate,
): Promise<Listener> {
  return startTcpProxy({
    name: 'application',
    upstream,
    tls,
    framing: rawFraming,
    requestAction: () => undefined,
    originNs: process.hrtime.bigint(),
    tap: (output) => new Tap(newCodec(), gate, output),
  });
}

/** The host and port of a URL. */
export function endpointOf({ hostname, port }: URL, defaultPort: number): Endpoint {
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? defaultPort : Number(port) };
}
