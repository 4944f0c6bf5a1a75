/**
 * The runner's interface to workers. Each worker has its own process group and uses the worker
 * protocol. Implemented by worker-pool.ts.
 */
import type { FencepostError } from '../../base/domain/errors.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import type {
  HeartbeatMessage,
  InitMessage,
  OpMessage,
  ParkedMessage,
  ReadyMessage,
  ResultMessage,
  WorkerMessage,
} from './worker-protocol.ts';

export interface WorkerCommand {
  /** The command of a custom worker. Undefined for the default worker. */
  readonly argv?: readonly [string, ...string[]];
  /** The words that precede it. */
  readonly launcher?: readonly string[];
  /** The working directory. Defaults to the current one. */
  readonly folder?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** How a worker process ended. */
export interface WorkerExit {
  readonly code: number | null;
  readonly signal: string | null;
}

/** A message with its arrival time at the controller. */
export interface Received {
  readonly message: WorkerMessage;
  readonly receivedAtNs: bigint;
}

export interface WorkerHandle {
  readonly id: string;
  /** Leader of its own process group: pgid equals pid. */
  readonly group: ProcessIdentity;
  readonly ready: ReadyMessage;
  /**
   * Sends one operation and resolves with its result. Worker failures never reject. If the worker
   * exits or violates the protocol first, the outcome is `unknown` with code `worker-exited` or
   * `worker-protocol`, and the controller supplies the missing timestamps.
   */
  send(op: OpMessage): Promise<ResultMessage>;
  /** Resolves when operation `id` parks, or with undefined if it completes first. */
  parked(id: string): Promise<ParkedMessage | undefined>;
  /** Blocks the worker's event loop. Requires the `starve` capability. */
  starve(untilGone: string, atMostMs: number): void;
  /** Offsets the worker's wall clock; 0 restores it. Requires the `clock-jump` capability. */
  setClock(byMs: number): void;
  /** Blocks or unblocks the worker's lock requests. Requires the `exhaust-pool` capability. */
  exhaustPool(exhausted: boolean): void;
  /** Lets a parked operation continue. Its result arrives on the promise that `send` returned. */
  go(id: string): void;
  /**
   * Makes one round trip. If the worker's time is not within it, its timestamps are not comparable.
   * @returns whether the worker shares the controller's monotonic clock
   * @throws {FencepostError} `worker-silent` when no pong comes within `timeoutMs`
   */
  checkClock(timeoutMs: number): Promise<boolean>;
  /** Every message in order of arrival, from the first on. Returns the unsubscribe function. */
  onMessage(listener: (received: Received) => void): () => void;
  readonly lastHeartbeat:
    | { readonly message: HeartbeatMessage; readonly receivedAtNs: bigint }
    | undefined;
  /** Signals the whole process group. Returns false if the original process has exited. */
  signal(name: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): Promise<boolean>;
  /** Settles when the process has ended. */
  readonly exit: Promise<WorkerExit>;
  /** Worker protocol violations, escaped. Any violation makes the run inconclusive. */
  problems(): readonly FencepostError[];
  /** Closes stdin, waits `graceMs`, then kills the group, even if it is paused. Idempotent. */
  close(graceMs: number): Promise<WorkerExit>;
}

export interface WorkerPool {
  /**
   * Spawns one worker detached, in its own process group, sends `init`, waits for `ready`.
   * @throws {FencepostError} `worker-not-ready` with its stderr, after killing it
   */
  start(
    init: InitMessage,
    command: WorkerCommand,
    readyTimeoutMs: number,
    /** Called as soon as the process exists, before `init`: the undo journal records it. */
    onSpawn?: (group: ProcessIdentity) => void | Promise<void>,
  ): Promise<WorkerHandle>;
  /** Closes all; a stopped worker is killed, never resumed: a resumed orphan would write. */
  close(): Promise<void>;
}
