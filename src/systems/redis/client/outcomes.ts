/**
 * Reports the result of a request as an outcome instead of throwing, for lock protocols and faults.
 * - Not sent: `fail` with the code `connect-failed`.
 * - Refused without effect: `fail` with the server's error code.
 * - Possibly executed: `unknown`, after a timeout, a lost connection or any other server error.
 */
import type { Reply } from '../../../chaos/protocol/protocol.ts';
import {
  PermissionError,
  TargetError,
  UsageError,
  type FencepostError,
} from '../../../base/domain/errors.ts';
import {
  displayTarget,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../base/domain/target.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { databaseOf, serverTarget } from '../target.ts';
import {
  RedisConnection,
  type KeyTracking,
  type RedisConnectionOptions,
  type RedisSession,
  type SessionSource,
} from './connection.ts';
import { rootCause, tolerated } from './errors.ts';
import { toValue, type RedisValue } from './replies.ts';

export type RedisArgument = string | number | Uint8Array;
export type RedisCommand = readonly [string, ...RedisArgument[]];
export type RedisReply = Reply<{ value: RedisValue }>;

export interface RedisSender {
  /** Sends one command. A failure is returned as the outcome. */
  send(...command: RedisCommand): Promise<RedisReply>;
  close(): void;
}

/** A connection to a single server, to the primary of a Sentinel group, or to a Cluster. */
export interface TargetConnection extends RedisSender {
  /**
   * Binds to the current socket of the server that has `key`, for commands such as WAIT that depend
   * on connection state. Once that socket is lost, commands are not sent.
   */
  pin(key: string): Promise<Pick<RedisSender, 'send'>>;
  /** The current primaries. @throws {TargetError} if they cannot be discovered */
  primaries(): Promise<readonly ServerConnection[]>;
  /** Every server that a client may connect to, including replicas and sentinels. */
  servers(): Promise<readonly ServerConnection[]>;
  /** The addresses that the servers announce to clients, each with its address after NAT mapping. */
  announced(): Promise<readonly NatEntry[]>;
}

export interface ClientOptions {
  readonly target: Target;
  /** Applies to each request and each reconnect. */
  readonly requestTimeoutMs: number;
  readonly clientName: string;
  /**
   * Leave a primary that was replaced, even if it still answers. An observer must do that. A worker
   * stays connected, as an application does.
   */
  readonly followsFailover?: boolean;
}

/**
 * Error codes that rule out any effect, because the server raises them before the first write.
 * WRONGTYPE qualifies because our scripts read every key before they write.
 */
const redisDefiniteCodes = [
  'connect-failed',
  'NOSCRIPT',
  'READONLY',
  'WRONGTYPE',
  'MOVED',
  'ASK',
  'TRYAGAIN',
  'CLUSTERDOWN',
  'CROSSSLOT',
  'MASTERDOWN',
  'LOADING',
  'BUSY',
  'NOAUTH',
  'NOPERM',
  'WRONGPASS',
  'OOM',
  'MISCONF',
  'NOREPLICAS',
] as const;

export function notSent(detail: string): Reply<never> {
  return { outcome: 'fail', code: 'connect-failed', detail };
}

export function connectionOptions({
  requestTimeoutMs,
  clientName,
}: ClientOptions): RedisConnectionOptions {
  return { requestTimeoutMs, connectTimeoutMs: requestTimeoutMs, clientName, asApplication: true };
}

/**
 * A connection to one server of a target, opened on first use.
 * @throws {UsageError} `protocol-target` if the target's path is not a database number
 */
export function serverConnection(options: ClientOptions, endpoint: Endpoint): ServerConnection {
  const { target } = options;
  if (!/^\d{0,5}$/.test(databaseOf(target))) {
    throw new UsageError(`${displayTarget(target)} has no valid database number`, {
      code: 'protocol-target',
      hint: 'put the database number after the hosts, as in redis://host:port/0',
    });
  }
  return new ServerConnection(
    new RedisConnection(serverTarget(target, endpoint), connectionOptions(options)),
  );
}

/** The outcomes of requests to one server. It has no state of its own. */
export class ServerConnection implements TargetConnection {
  readonly #source: SessionSource;

  constructor(source: SessionSource) {
    this.#source = source;
  }

  /** `host:port` after NAT mapping. */
  get name(): string {
    return this.#source.endpoint;
  }

  /** Connects and authenticates. Returns the error if that fails. */
  async open(timeoutMs?: number): Promise<FencepostError | undefined> {
    const session = await this.#source.session(neverAborted(), timeoutMs).catch(tolerated);
    if (!(session instanceof Error)) return undefined;
    const cause = rootCause(session);
    const message = `cannot connect to ${this.#source.display}: ${cause.message}`;
    return session instanceof PermissionError
      ? new PermissionError(message, {
          code: 'target-refused',
          hint: 'check the user name and password of the target',
          cause,
          definite: true,
        })
      : new TargetError(message, {
          code: 'target-unreachable',
          cause,
          ...(session.hint === undefined ? {} : { hint: session.hint }),
          definite: true,
        });
  }

  async send(...command: RedisCommand): Promise<RedisReply> {
    return (await this.pin()).send(...command);
  }

  async pin(): Promise<Pick<RedisSender, 'send'>> {
    const session = await this.#source.session(neverAborted()).catch(tolerated);
    return { send: (...command) => sendOn(session, command) };
  }

  /** @returns undefined for a sentinel, which has no keys */
  async trackKeys(
    onChange: (keys: readonly Buffer[] | null) => void,
  ): Promise<KeyTracking | undefined> {
    return this.#source.trackKeys?.(onChange);
  }

  async trackExpiries(onExpiry: (key: Buffer) => void): Promise<KeyTracking | undefined> {
    return this.#source.trackExpiries?.(onExpiry);
  }

  primaries(): Promise<readonly ServerConnection[]> {
    return Promise.resolve([this]);
  }

  servers(): Promise<readonly ServerConnection[]> {
    return Promise.resolve([this]);
  }

  announced(): Promise<readonly NatEntry[]> {
    return Promise.resolve([]);
  }

  close(): void {
    this.#source.close();
  }
}

async function sendOn(
  session: RedisSession | Error,
  [name, ...args]: RedisCommand,
): Promise<RedisReply> {
  if (session instanceof Error) return notSent(rootCause(session).message);
  if (!session.isOpen()) return notSent('the connection was lost before the command was sent');
  const encoded = args.map((arg) => (arg instanceof Uint8Array ? Buffer.from(arg) : arg));
  try {
    const reply = await session.send([name, ...encoded], {
      signal: neverAborted(),
      doing: 'write',
    });
    return { outcome: 'ok', value: toValue(reply) };
  } catch (error) {
    return failureOutcome(tolerated(error));
  }
}

function failureOutcome(error: FencepostError): Reply<never> {
  const { name, message: detail } = rootCause(error);
  if (name !== 'ReplyError') {
    const code = error.code === 'request-timeout' ? 'timeout' : 'connection-lost';
    return { outcome: 'unknown', code, detail };
  }
  const code = /^[A-Z]+(?= |$)/.exec(detail)?.[0] ?? 'ERR';
  const definite = redisDefiniteCodes.some((known) => known === code);
  return { outcome: definite ? 'fail' : 'unknown', code, detail };
}
