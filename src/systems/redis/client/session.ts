/** Commands, and the interfaces that send them. */
import type { ServerSupport } from './support.ts';

export type Argument = string | Buffer | number;
export type Command = readonly [name: string, ...args: Argument[]];

export interface RedisConnectionOptions {
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly clientName: string;
  /** Behave like an application: commands update the idle time of keys, which eviction uses. */
  readonly asApplication?: boolean;
}

/** A request ends with its reply, its timeout or the caller's signal. */
export interface RequestOptions {
  readonly signal: AbortSignal;
  /** A `write` that fails may still have been executed. Default: `read`. */
  readonly doing?: 'read' | 'write';
  readonly timeoutMs?: number;
}

/** Sends requests. Replies are as on the wire: strings are Buffers. */
export interface Sender {
  readonly support: ServerSupport;
  /** @throws {TargetError | PermissionError} see `toFencepostError` */
  send(command: Command, how: RequestOptions): Promise<unknown>;
  /** Pipelines the commands. Returns a reply or a FencepostError for each, in order. */
  sendAll(commands: readonly Command[], how: RequestOptions): Promise<unknown[]>;
}

/** One socket. All of its requests go to the same server process. */
export interface RedisSession extends Sender {
  /** Increases with each reconnect. */
  readonly number: number;
  isOpen(): boolean;
}
