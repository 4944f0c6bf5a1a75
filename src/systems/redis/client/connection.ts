/**
 * The connection to one Redis server. No command is ever resent: ioredis retries, resending and its
 * offline queue are disabled. This module performs the handshake so that it can report a refusal.
 */
import { createRequire } from 'node:module';
import type { Redis } from 'ioredis';
import { Interrupted, PermissionError } from '../../../base/domain/errors.ts';
import { untilAborted, neverAborted } from '../../../base/domain/waiting.ts';
import { tlsOptions } from '../../../base/platform/tls-options.ts';
import {
  displayEndpoint,
  displayTarget,
  type Endpoint,
  type Target,
} from '../../../base/domain/target.ts';
import { rootCause, tolerated, toFencepostError, type ErrorContext } from './errors.ts';
import { explainAnnounced } from './announced-address.ts';
import { withDeadline } from './deadline.ts';
import { checkHandshake, handshake, parseDatabase } from './handshake.ts';
import { monitor, type MonitorEnd, type MonitorRequest } from './monitor.ts';
import { serverIdentity } from './server-name.ts';
import type {
  Command,
  RedisConnectionOptions,
  RequestOptions,
  Sender,
  RedisSession,
} from './session.ts';
import { ServerSupport } from './support.ts';
import { startTracking, type OnChange } from './tracking.ts';

export type * from './session.ts';

const require = createRequire(import.meta.url);

interface Connected {
  readonly client: Redis;
  /** The first socket error, if any. */
  readonly cause: () => Error | undefined;
}

export type SessionSource = Pick<RedisConnection, 'display' | 'endpoint' | 'session' | 'close'> &
  Partial<Pick<RedisConnection, 'trackKeys' | 'trackExpiries'>>;

export interface KeyTracking {
  /** Waits until every earlier change was reported. @throws {TargetError} if the socket was lost */
  catchUp(): Promise<unknown>;
  close(): void;
}

/** Discovers the server's current address. @throws {TargetError} if discovery fails */
export type Locate = (signal: AbortSignal) => Promise<Endpoint>;

/** Connects on first use, and reconnects on the first request after a failure. */
export class RedisConnection implements Sender {
  readonly display: string;
  readonly database: number;
  readonly support: ServerSupport;
  /** Every `run` imports this module with the faults of Redis, even if it never connects. */
  readonly #ioredis = require('ioredis') as { readonly Redis: typeof Redis };
  readonly #locate: Locate;
  readonly #target: Target;
  readonly #origin: Target;
  readonly #options: RedisConnectionOptions;
  readonly #tls: ReturnType<typeof tlsOptions> | undefined;
  #endpoint: Endpoint;
  #current: { readonly session: RedisSession; readonly client: Redis } | undefined;
  #opening: Promise<RedisSession> | undefined;
  #count = 0;
  #closed = false;

  /**
   * @param locate called before each connection attempt. Default: the target's first endpoint.
   * @param origin the Sentinel or Cluster target that this server belongs to
   * @throws {UsageError} if the database is not a number or a TLS file is unreadable
   */
  constructor(target: Target, options: RedisConnectionOptions, locate?: Locate, origin = target) {
    const [first] = target.endpoints;
    this.#target = target;
    this.#options = options;
    this.#locate = locate ?? (() => Promise.resolve(first));
    this.#endpoint = first;
    this.display = displayTarget(target);
    this.support = new ServerSupport(this.display);
    this.#origin = origin;
    this.database = parseDatabase(target);
    this.#tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  }

  /** `host:port` of the current or most recent connection. */
  get endpoint(): string {
    return displayEndpoint(this.#endpoint);
  }

  get address(): Endpoint {
    return this.#endpoint;
  }

  get host(): string {
    return this.#endpoint.host;
  }

  get isOpen(): boolean {
    return this.#current?.client.status === 'ready';
  }

  /** The current session, or a new one. Concurrent callers share one connection attempt. */
  async session(signal: AbortSignal, connectTimeoutMs?: number): Promise<RedisSession> {
    if (signal.aborted) throw new Interrupted();
    if (this.#closed) throw toFencepostError(new Error('closed'), this.#context('connect'));
    if (this.#current?.client.status === 'ready') return this.#current.session;
    this.#opening ??= this.#open(signal, connectTimeoutMs).finally(() => {
      this.#opening = undefined;
    });
    return untilAborted(this.#opening, signal, {});
  }

  async send(command: Command, how: RequestOptions): Promise<unknown> {
    return (await this.session(how.signal)).send(command, how);
  }

  async sendAll(commands: readonly Command[], how: RequestOptions): Promise<unknown[]> {
    return (await this.session(how.signal)).sendAll(commands, how);
  }

  /** Runs `work` on a separate socket to the current server, for commands that keep state, such as WATCH. */
  async withDedicatedSession<T>(
    signal: AbortSignal,
    work: (session: RedisSession) => Promise<T>,
  ): Promise<T> {
    const dedicated = new RedisConnection(
      this.#target,
      this.#options,
      () => Promise.resolve(this.#endpoint),
      this.#origin,
    );
    dedicated.support.isKeyProxy = this.support.isKeyProxy;
    try {
      return await work(await dedicated.session(signal));
    } finally {
      dedicated.close();
    }
  }

  close(): void {
    this.#closed = true;
    this.disconnect();
  }

  /** Drops the socket. The next request locates the server again. */
  disconnect(): void {
    this.#current?.client.disconnect();
    this.#current = undefined;
  }

  /**
   * Subscribes on a separate socket, until `signal` is aborted or that socket is lost.
   * @throws {PermissionError | TargetError} if the subscription fails
   */
  async listen(
    patterns: readonly string[],
    on: { readonly message: (channel: Buffer) => void; readonly lost: () => void },
    signal: AbortSignal,
  ): Promise<void> {
    const { client } = await this.#connect(signal);
    const end = (): void => {
      client.disconnect();
    };
    client.on('pmessageBuffer', (_pattern, channel) => {
      on.message(channel);
    });
    signal.addEventListener('abort', end);
    const at = this.#context('read');
    try {
      await withDeadline(() => client.psubscribe(...patterns), {
        drop: end,
        timeoutMs: this.#options.requestTimeoutMs,
        at,
        signal,
      });
    } catch (error) {
      signal.removeEventListener('abort', end);
      end();
      throw toFencepostError(error, at);
    }
    client.on('end', () => {
      signal.removeEventListener('abort', end);
      if (!signal.aborted) on.lost();
    });
  }

  /**
   * Reports on a separate socket the keys that any client changes, in any database.
   * @param prefixes of the keys to report, none of which may begin with another. Default: all keys.
   * @throws {PermissionError | TargetError} for example before Redis 6
   */
  trackKeys(onChange: OnChange, prefixes: readonly Buffer[] = []): Promise<KeyTracking> {
    return this.#listen((client, send) => startTracking(client, send, prefixes, onChange));
  }

  /**
   * Reports each key that expires, if the server's `notify-keyspace-events` includes `Ex`.
   * @throws {PermissionError | TargetError}
   */
  trackExpiries(onExpiry: (key: Buffer) => void): Promise<KeyTracking> {
    return this.#listen(async (client, send) => {
      client.on('pmessageBuffer', (_pattern, _channel, key: Buffer) => {
        onExpiry(key);
      });
      await send(['psubscribe', '__keyevent@*__:expired']);
    });
  }

  /** Runs MONITOR on a separate socket. @throws {PermissionError | TargetError | Interrupted} */
  async monitor(request: Omit<MonitorRequest, 'timeoutMs'>): Promise<MonitorEnd> {
    const { client } = await this.#connect(request.signal);
    return monitor(client.stream, { ...request, timeoutMs: this.#options.requestTimeoutMs });
  }

  /** A subscription needs a socket of its own. */
  async #listen(
    subscribe: (client: Redis, send: (command: Command) => Promise<unknown>) => Promise<void>,
  ): Promise<KeyTracking> {
    const how = { signal: neverAborted() };
    const { client, cause } = await this.#connect(how.signal);
    const session = this.#bind(client, cause);
    const close = client.disconnect.bind(client, false);
    try {
      await subscribe(client, (command) => session.send(command, how));
    } catch (error) {
      close();
      throw error;
    }
    return { catchUp: () => session.send(['ping'], how), close };
  }

  async #open(signal: AbortSignal, timeoutMs?: number): Promise<RedisSession> {
    const { client, cause } = await this.#connect(signal, timeoutMs);
    const socket = this.#bind(client, cause);
    const session = { ...socket, ...this.support.learnFrom(socket), support: this.support };
    this.#current = { session, client };
    return session;
  }

  async #connect(
    signal: AbortSignal,
    timeoutMs = this.#options.connectTimeoutMs,
  ): Promise<Connected> {
    this.#endpoint = await this.#locate(signal);
    const full = handshake(this.#target, this.database, this.#options);
    const minimal: Command[] = [...full.filter(([name]) => name !== 'CLIENT'), ['PING']];
    const connected = await this.#greet(this.support.isKeyProxy ? minimal : full, timeoutMs).catch(
      tolerated,
    );
    if (!(connected instanceof Error)) return connected;
    if (!isClosedByPeer(connected) || !(await this.#disconnectsOnClient(minimal, timeoutMs))) {
      throw explainAnnounced(connected, this.#origin, this.#endpoint);
    }
    this.support.isKeyProxy = true;
    return this.#greet(minimal, timeoutMs);
  }

  /** Whether the peer answers PING and then disconnects on CLIENT, as twemproxy does. */
  async #disconnectsOnClient(greeting: readonly Command[], timeoutMs: number): Promise<boolean> {
    if (this.#options.asApplication === true || this.#origin.kind !== 'redis') return false;
    const connected = await this.#greet(greeting, timeoutMs).catch(tolerated);
    if (connected instanceof PermissionError) throw connected;
    if (connected instanceof Error) return false;
    const how = { signal: neverAborted(), timeoutMs };
    const reply = await this.#bind(connected.client, connected.cause)
      .send(['CLIENT', 'SETNAME', this.#options.clientName], how)
      .catch(tolerated);
    connected.client.disconnect();
    return reply instanceof Error && isClosedByPeer(reply);
  }

  async #greet(commands: readonly Command[], timeoutMs: number): Promise<Connected> {
    const { client, cause } = this.#client(timeoutMs);
    const at = this.#context('connect');
    try {
      const connectAndGreet = async (): Promise<unknown[]> => {
        await client.connect();
        return pipeline(client, commands);
      };
      const drop = (): void => {
        client.disconnect();
      };
      const answers = await withDeadline(connectAndGreet, { drop, timeoutMs, at });
      checkHandshake(commands, answers, at, this.#options);
      if (this.#closed) throw new Error('closed');
    } catch (error) {
      client.disconnect();
      throw toFencepostError(isClosed(error) ? (cause() ?? error) : error, at);
    }
    return { client, cause };
  }

  #client(connectTimeoutMs: number): Connected {
    const { host, port } = this.#endpoint;
    const client = new this.#ioredis.Redis({
      host,
      port,
      ...(this.#tls === undefined
        ? {}
        : { tls: { ...this.#tls, ...serverIdentity(host, this.#origin) } }),
      // Every server supports RESP2.
      protocol: 2,
      lazyConnect: true,
      retryStrategy: null,
      reconnectOnError: null,
      maxRetriesPerRequest: 0,
      autoResendUnfulfilledCommands: false,
      enableOfflineQueue: false,
      enableReadyCheck: false,
      disableClientInfo: true,
      connectTimeout: connectTimeoutMs,
    });
    let first: Error | undefined;
    // ioredis reports why a connection failed in this event, not in the rejection.
    client.on('error', (error) => {
      first ??= error;
    });
    return { client, cause: () => first };
  }

  #bind(client: Redis, cause: () => Error | undefined): Omit<RedisSession, 'support'> {
    const drop = (): void => {
      client.disconnect();
      // ioredis reports `ready` until the socket has closed.
      if (this.#current?.client === client) this.#current = undefined;
    };
    const run = async <T>(work: () => Promise<T>, how: RequestOptions): Promise<T> => {
      const at = this.#context(how.doing ?? 'read');
      const timeoutMs = how.timeoutMs ?? this.#options.requestTimeoutMs;
      if (how.signal.aborted) throw new Interrupted();
      try {
        return await withDeadline(work, { drop, timeoutMs, at, signal: how.signal });
      } catch (error) {
        throw toFencepostError(isClosed(error) ? (cause() ?? error) : error, at);
      }
    };
    this.#count += 1;
    return {
      number: this.#count,
      isOpen: () => this.#current?.client === client && this.isOpen,
      send: ([name, ...args], how) => run(() => client.callBuffer(name, args), how),
      sendAll: async (commands, how) => {
        const answers = await run(() => pipeline(client, commands), how);
        const at = this.#context(how.doing ?? 'read');
        return answers.map((one) => (one instanceof Error ? toFencepostError(one, at) : one));
      },
    };
  }

  #context(doing: ErrorContext['doing']): ErrorContext {
    const { tls, username, password } = this.#target;
    const hasPassword = password !== undefined;
    return { display: this.display, doing, tls: tls !== undefined, username, hasPassword };
  }
}

async function pipeline(client: Redis, commands: readonly Command[]): Promise<unknown[]> {
  if (commands.length === 0) return [];
  const batch = client.pipeline();
  for (const [name, ...args] of commands) batch.callBuffer(name, args);
  const answers = (await batch.exec()) ?? [];
  for (const [error] of answers) {
    // An error reply fails one command. A lost connection fails all of them.
    if (error !== null && error.name !== 'ReplyError') throw error;
  }
  return answers.map(([error, value]) => error ?? value);
}

function isClosedByPeer(error: Error): boolean {
  const cause = rootCause(error);
  return isClosed(cause) || /ECONNRESET|EPIPE/.test(cause.message);
}

function isClosed(error: unknown): boolean {
  return (
    error instanceof Error &&
    /Connection is closed|connection close|isn't writeable/.test(error.message)
  );
}
