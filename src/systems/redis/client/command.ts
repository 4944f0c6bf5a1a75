/** Commands, and the interface that sends them. */

export type Argument = string | Buffer | number;
export type Command = readonly [name: string, ...args: Argument[]];

/** A request ends with its reply, its timeout or the caller's signal. */
export interface RequestOptions {
  readonly signal: AbortSignal;
  /** A `write` that fails may still have been executed. Default: `read`. */
  readonly doing?: 'read' | 'write';
  readonly timeoutMs?: number;
}

/** Sends requests. Replies are as on the wire: strings are Buffers. */
export interface Transport {
  /** @throws {TargetError | PermissionError} see `toFencepostError` */
  send(command: Command, how: RequestOptions): Promise<unknown>;
  /** Pipelines the commands. Returns a reply or a FencepostError for each, in order. */
  sendAll(commands: readonly Command[], how: RequestOptions): Promise<unknown[]>;
}
