/**
 * A node-zookeeper-client session with request deadlines, bigint stats and immediate shutdown. A
 * lost connection ends the session. Otherwise, the library would send queued requests after a
 * reconnect, including deletes that have timed out.
 */
import { chrootOf, requireChroot, fullPath } from './chroot.ts';
import { PermissionError, TargetError, type FencepostError } from '../../../base/domain/errors.ts';
import { displayTarget, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { usesSasl } from '../target.ts';
import { toFencepostError } from './errors.ts';
import { addOperation, type TransactionOperation, type RawTransaction } from './transaction.ts';
import { tryEndpoint } from './reachable.ts';
import {
  dropConnection,
  queueSync,
  replaceTransport,
  type ConnectionManager,
} from './library-transport.ts';
import { saslLogin } from './sasl.ts';
import { noSessionHint, notServing, tlsFailure } from './socket.ts';
import type { NodeStat } from './node-stat.ts';
import { firstToConnect, responsiveFirst } from '../../../base/platform/silent-members.ts';

interface RawStat {
  readonly czxid: Buffer;
  readonly pzxid: Buffer;
  readonly ctime: Buffer;
  readonly version: number;
  readonly cversion: number;
  readonly ephemeralOwner: Buffer;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** One entry of a node's ACL; `permission` is a sum of bits: read 1, write 2, create 4, delete 8, admin 16. */
export interface AclEntry {
  readonly permission: number;
  readonly id: { readonly scheme: string; readonly id: string };
}

type Callback<A extends unknown[]> = (error: unknown, ...values: A) => void;

/** The part of node-zookeeper-client that is used. */
interface RawClient {
  on(event: string, listener: () => void): unknown;
  connect(): void;
  close(): void;
  addAuthInfo(scheme: string, auth: Buffer): void;
  getSessionId(): Buffer;
  getData(path: string, callback: Callback<[Buffer | null, RawStat]>): void;
  getChildren(path: string, callback: Callback<[string[], RawStat]>): void;
  getACL(path: string, callback: Callback<[AclEntry[], RawStat]>): void;
  exists(path: string, callback: Callback<[RawStat | null]>): void;
  setData(path: string, data: Buffer, version: number, callback: Callback<[RawStat]>): void;
  remove(path: string, version: number, callback: Callback<[]>): void;
  transaction(): RawTransaction<RawStat>;
  readonly connectionManager: ConnectionManager;
}

export interface ConnectOptions {
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly sessionTimeoutMs: number;
}

/**
 * Opens a session on the first member that serves one.
 * @throws {TargetError} if no server is reachable, there is no quorum, or the chroot is missing
 * @throws {PermissionError} if authentication fails
 */
export async function openSession(
  target: Target,
  options: ConnectOptions,
): Promise<ZooKeeperSession> {
  const library = (await import('node-zookeeper-client')).default;
  const first = await firstToConnect(responsiveFirst(target.endpoints), (member) =>
    openOnMember(library, target, member, options),
  );
  if (!Array.isArray(first)) return first;
  // A member's refusal explains more than the absence of another member.
  const vagueness = ({ code }: FencepostError): number =>
    ['target-not-serving', 'target-unreachable'].indexOf(code);
  throw first.reduce((best, error) => (vagueness(error) < vagueness(best) ? error : best));
}

async function openOnMember(
  library: { createClient(address: string, options: object): unknown },
  target: Target,
  member: Endpoint,
  options: ConnectOptions,
): Promise<ZooKeeperSession> {
  const failure = await tryEndpoint(target, member, options.connectTimeoutMs);
  if (failure !== undefined) throw failure;
  const raw: RawClient & object = rawClient(
    library.createClient(`${member.host}:${member.port}`, {
      sessionTimeout: options.sessionTimeoutMs,
      spinDelay: 50,
      retries: 0,
    }),
  );
  const session = new ZooKeeperSession(raw, target, options);
  try {
    await session.start();
  } catch (error) {
    await session.close();
    throw error;
  }
  return session;
}

/** The published types omit the connection manager, which immediate shutdown requires. */
function rawClient(client: unknown): RawClient {
  const candidate = client as Partial<RawClient>;
  if (typeof candidate.connectionManager?.packetQueue.shift !== 'function') {
    throw new TypeError('this version of node-zookeeper-client has no connection manager');
  }
  return candidate as RawClient;
}

/** A live session. Paths are relative to the target's chroot. */
export class ZooKeeperSession {
  readonly #raw: RawClient;
  readonly #target: Target;
  readonly #options: ConnectOptions;
  readonly #chroot: string;
  #lost: string | undefined;

  constructor(raw: RawClient, target: Target, options: ConnectOptions) {
    this.#raw = raw;
    this.#target = target;
    this.#options = options;
    this.#chroot = chrootOf(target);
  }

  /** Why the session ended, or undefined while it is active. */
  get lost(): string | undefined {
    return this.#lost;
  }

  get sessionId(): bigint {
    return this.#raw.getSessionId().readBigUInt64BE();
  }

  /** The member that serves this session. It stays the same: a lost connection ends the session. */
  get member(): Endpoint | undefined {
    const { servers, nextServerIndex } = this.#raw.connectionManager;
    const server = servers[nextServerIndex - 1];
    return server === undefined ? undefined : { host: server.host, port: Number(server.port) };
  }

  async start(): Promise<void> {
    await this.#connected();
    const { socket } = this.#raw.connectionManager;
    if (usesSasl(this.#target) && socket !== undefined)
      await saslLogin(socket, this.#target, this.#options.requestTimeoutMs);
    await requireChroot(this, this.#target);
  }

  #connected(): Promise<void> {
    return new Promise((resolve, reject) => {
      let turnedAway = false;
      const timer = setTimeout(() => {
        this.end('no session');
        reject(turnedAway ? notServing(this.#target) : silent(this.#target, this.#options));
      }, this.#options.connectTimeoutMs);
      const manager = this.#raw.connectionManager;
      replaceTransport(manager, this.#target, (error) => {
        // TLS 1.3 rejects a client certificate only after the handshake.
        const failure = tlsFailure(this.#target, error);
        if (failure === undefined) return;
        clearTimeout(timer);
        this.end('TLS failed');
        reject(failure);
      });
      this.#raw.on('connected', () => {
        clearTimeout(timer);
        resolve();
      });
      this.#raw.on('authenticationFailed', () => {
        clearTimeout(timer);
        this.end('authentication failed');
        reject(authRefused(this.#target));
      });
      this.#raw.on('expired', () => {
        this.end('session expired');
      });
      this.#raw.on('disconnected', () => {
        turnedAway = true;
        // The library tries again until it has a session. After that, a disconnect is final.
        if (this.#raw.getSessionId().some((byte) => byte !== 0)) this.end('connection lost');
      });
      if (this.#target.username !== undefined && !usesSasl(this.#target)) {
        const password = this.#target.password?.reveal() ?? '';
        this.#raw.addAuthInfo('digest', Buffer.from(`${this.#target.username}:${password}`));
      }
      this.#raw.connect();
    });
  }

  getData(path: string): Promise<{ data: Buffer; stat: NodeStat }> {
    return this.#call(path, 'read', (full, done) => {
      this.#raw.getData(full, (error, data, stat) => {
        done(error, () => ({ data: data ?? Buffer.alloc(0), stat: toStat(stat) }));
      });
    });
  }

  getChildren(path: string): Promise<{ children: string[]; stat: NodeStat }> {
    return this.#call(path, 'read', (full, done) => {
      this.#raw.getChildren(full, (error, children, stat) => {
        done(error, () => ({ children, stat: toStat(stat) }));
      });
    });
  }

  getAcl(path: string): Promise<readonly AclEntry[]> {
    return this.#call(path, 'read', (full, done) => {
      this.#raw.getACL(full, (error, acl) => {
        done(error, () => acl);
      });
    });
  }

  /** Undefined when there is no such node. */
  exists(path: string): Promise<NodeStat | undefined> {
    return this.#call(path, 'read', (full, done) => {
      this.#raw.exists(full, (error, stat) => {
        done(error, () => (stat === null ? undefined : toStat(stat)));
      });
    });
  }

  /** Waits until this session's member has applied the writes that the leader has committed. */
  sync(): Promise<void> {
    return this.#call('/', 'read', (full, done) => {
      queueSync(this.#raw.connectionManager, full, (error) => {
        done(error, () => undefined);
      });
    });
  }

  /** A timeout ends the session, so that the write is never sent later. */
  setData(path: string, data: Buffer, version: number, timeoutMs?: number): Promise<NodeStat> {
    return this.#call(
      path,
      'write',
      (full, done) => {
        this.#raw.setData(full, data, version, (error, stat) => {
          done(error, () => toStat(stat));
        });
      },
      timeoutMs,
    );
  }

  /** Unlike the library's transactions, this honors `version` 0. A timeout ends the session. */
  remove(path: string, version: number, timeoutMs?: number): Promise<void> {
    return this.#call(
      path,
      'write',
      (full, done) => {
        this.#raw.remove(full, version, (error) => {
          done(error, () => undefined);
        });
      },
      timeoutMs,
    );
  }

  /** Applies all operations or none. Errors name `path`. Returns the last operation's stat, if any. */
  multi(
    path: string,
    operations: readonly TransactionOperation[],
    timeoutMs?: number,
  ): Promise<NodeStat | undefined> {
    return this.#call(
      path,
      'write',
      (_, done) => {
        // oxlint-disable-next-line no-restricted-properties -- addOperation preserves version 0
        const transaction = this.#raw.transaction();
        for (const one of operations)
          addOperation(transaction, { ...one, path: fullPath(this.#chroot, one.path) });
        transaction.commit((error, results) => {
          done(error, () => {
            const stat = results.at(-1)?.stat;
            return stat && toStat(stat);
          });
        });
      },
      timeoutMs,
    );
  }

  #call<T>(
    path: string,
    kind: 'read' | 'write',
    send: (full: string, done: (error: unknown, value: () => T) => void) => void,
    timeoutMs = this.#options.requestTimeoutMs,
  ): Promise<T> {
    const target = this.#target;
    return new Promise((resolve, reject) => {
      if (this.#lost !== undefined) {
        reject(toFencepostError(this.#lost, path, target, 'not-sent'));
        return;
      }
      const timer = setTimeout(() => {
        // A late read is harmless, but a write that timed out must never be sent later.
        if (kind === 'write') this.end('request timed out');
        reject(toFencepostError('request timed out', path, target, 'sent'));
      }, timeoutMs);
      send(fullPath(this.#chroot, path), (error, value) => {
        clearTimeout(timer);
        if (error === null || error === undefined) resolve(value());
        else reject(toFencepostError(error, path, target, 'sent'));
      });
    });
  }

  /** Ends the session locally and discards queued requests. Idempotent. */
  end(reason: string): void {
    if (this.#lost !== undefined) return;
    this.#lost = reason;
    dropConnection(this.#raw.connectionManager);
  }

  /** Closes the session on the server too. Idempotent; waits at most half a second. */
  async close(): Promise<void> {
    if (this.#lost !== undefined) return;
    this.#lost = 'closed';
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, 500);
      this.#raw.on('disconnected', () => {
        clearTimeout(timer);
        resolve();
      });
      this.#raw.close();
    });
    dropConnection(this.#raw.connectionManager);
  }
}

/** The error for an unresponsive member. One that is not serving closes the connection instead. */
function silent(target: Target, { connectTimeoutMs }: ConnectOptions): TargetError {
  return new TargetError(
    `cannot reach ${displayTarget(target)}: it accepts connections, but did not answer within ${connectTimeoutMs} ms`,
    {
      code: 'target-unreachable',
      hint: noSessionHint(target),
      definite: true,
    },
  );
}

function authRefused(target: Target): PermissionError {
  return new PermissionError(`${displayTarget(target)} refused the digest credentials`, {
    code: 'auth-failed',
    hint: 'check user name and password',
    definite: true,
  });
}

function toStat(raw: RawStat): NodeStat {
  return {
    czxid: raw.czxid.readBigInt64BE(),
    pzxid: raw.pzxid.readBigInt64BE(),
    ctimeMs: Number(raw.ctime.readBigInt64BE()),
    version: raw.version,
    cversion: raw.cversion,
    ephemeralOwner: raw.ephemeralOwner.readBigUInt64BE(),
    dataLength: raw.dataLength,
    numChildren: raw.numChildren,
  };
}
