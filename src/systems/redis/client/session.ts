/** The options and the interfaces of a connection. */
import type { Transport } from './command.ts';
import type { ServerSupport } from './support.ts';

export type { Argument, Command, RequestOptions } from './command.ts';

export interface RedisConnectionOptions {
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly clientName: string;
  /** Behave like an application: commands update the idle time of keys, which eviction uses. */
  readonly asApplication?: boolean;
}

export interface Sender extends Transport {
  readonly support: ServerSupport;
}

/** One socket. All of its requests go to the same server process. */
export interface RedisSession extends Sender {
  /** Increases with each reconnect. */
  readonly number: number;
  isOpen(): boolean;
}
