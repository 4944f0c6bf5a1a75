/**
 * Worker protocol, version 1: JSON lines on a worker's stdin and stdout. Logs go to stderr. A
 * worker is one process that acts as one lock client. worker-main.ts is the default, but a program
 * in any language can implement the protocol. 64-bit numbers are decimal strings. Times are
 * nanoseconds of the host's monotonic clock (`process.hrtime.bigint()`, CLOCK_MONOTONIC), which the
 * controller verifies with `ping`.
 *
 * Message order: `init` → `ready`, then for each `op`: `invoked`, optionally `parked` (waits for
 * `go`), `result`. Operations run one at a time. Each automatic renewal is reported as `invoked`
 * and `result`, with `automatic: true` and its own ID. When stdin closes, the worker exits
 * immediately without releasing locks.
 */
import { z } from 'zod';

export const workerProtocolVersion = 1;

const decimal = z.string().regex(/^\d{1,20}$/, 'write a decimal number as a string');
const timeNs = decimal;

/**
 * Points at which an operation can report `parked` and wait for `go`.
 * - `before-send`: nothing has been sent (any action)
 * - `after-acquire`: the acquire's reply is parsed, but its result is not yet reported
 * - `before-commit`: a business operation has read the state but not sent its write
 * - `inside-effect`: an `effect` has recorded its start but not its completion
 * - `before-release`: same as `before-send` of a release
 * - `between-requests`: inside a non-atomic acquire or release; otherwise same as `before-send`
 */
export const parkPoints = [
  'before-send',
  'after-acquire',
  'before-commit',
  'inside-effect',
  'before-release',
  'between-requests',
] as const;
export type ParkPoint = (typeof parkPoints)[number];

/** A worker's business operations. Each is one effect on one subject. */
export const businessActions = [
  'close-order',
  'pay-order',
  'release-stock',
  'write',
  'effect',
  'claim-task',
  'checkpoint',
  'enqueue',
  'relay',
] as const;
export type BusinessAction = (typeof businessActions)[number];

const initMessage = z.object({
  type: z.literal('init'),
  version: z.literal(workerProtocolVersion),
  workerId: z.string().min(1),
  /** Protocol id, e.g. `redis-fenced`. */
  protocol: z.string().min(1),
  /**
   * The lock service URL through this worker's proxies. May contain a password. If the target uses
   * TLS, `?ca=FILE` names the run's certificate authority.
   */
  service: z.string().min(1),
  /**
   * The name for the worker's connections to the lock service (Redis: CLIENT SETNAME), which
   * identifies them in client lists. Unique across workers and runs.
   */
  clientName: z.string().min(1),
  /** The business resource, through this worker's own proxy. */
  resource: z.object({ host: z.string(), port: z.int().positive() }),
  /** Mutation role that the lock client or the worker itself must run as, or null. */
  mutation: z.string().nullable(),
  lock: z.string().min(1),
  leaseMs: z.int().positive(),
  /** The automatic renewal interval after a successful acquire, or null for none. */
  renewEveryMs: z.int().positive().nullable(),
  /** Automatic renewal stops silently after this many renewals. Default: unlimited. */
  renewals: z.int().positive().optional(),
  /**
   * With `resource`, each grant of an unfenced protocol requests its token from the resource
   * (`draw` with the lock's name) during the lease. Default: the protocol's token, if any.
   */
  fence: z.literal('resource').optional(),
  /**
   * The caller gives up `deadlineMs` after the first acquire attempt, and the work takes `workMs`.
   * With `skips`, each attempt restarts the deadline. An operation with `selfCheck` does not start
   * if too little time remains.
   */
  caller: z.object({ deadlineMs: z.number(), workMs: z.number(), skips: z.boolean() }).optional(),
  requestTimeoutMs: z.int().positive(),
  heartbeatEveryMs: z.int().positive(),
  /** The worker's random seed, for poll jitter. */
  seed: z.string(),
});
export type InitMessage = z.infer<typeof initMessage>;

/** A secondary lock, which the worker only acquires and releases. */
const otherLock = { lock: z.string().min(1).optional() };

const opBase = {
  type: z.literal('op'),
  /** Unique in the run. Every message about this operation repeats it. */
  id: z.string().min(1),
  park: z.enum(parkPoints).optional(),
};

const lockOp = z.object({
  ...opBase,
  ...otherLock,
  action: z.enum(['acquire', 'confirm']),
  /** Owner token, chosen by the controller so that the history knows it even if the reply is lost. */
  owner: z.string().min(1),
  /** How long an acquire queues or polls. With 0, it tries once. */
  waitMs: z.int().nonnegative(),
});

/** Uses the worker's latest grant, also after it was lost: the server must refuse, not the worker. */
const grantOp = z.object({ ...opBase, ...otherLock, action: z.enum(['renew', 'release']) });

const businessOp = z.object({
  ...opBase,
  action: z.literal('business'),
  business: z.enum(businessActions),
  /** Order, sku, task, effect target or register. */
  subject: z.string().min(1),
  /** The effect's idempotency key, shared by all attempts and workers. */
  operationId: z.string().min(1),
  /** The task's attempt number across all workers, for the resource's ledger. */
  attempt: z.int().nonnegative(),
  value: z.string().optional(),
  /**
   * Refuse without sending (`fail`, code `self-check`) when the lease is known lost or past its
   * deadline. Default false: the raw write shows what the resource does.
   */
  selfCheck: z.boolean().optional(),
  /** Write as owner `WORKER.bypass`, ignoring any grant and its fencing token. */
  bypass: z.boolean().optional(),
});

const opMessage = z.discriminatedUnion('action', [lockOp, grantOp, businessOp]);
export type OpMessage = z.infer<typeof opMessage>;
export type BusinessOp = z.infer<typeof businessOp>;

const goMessage = z.object({ type: z.literal('go'), id: z.string() });
const pingMessage = z.object({ type: z.literal('ping'), nonce: z.int() });

/**
 * Blocks all work, including renewals and heartbeats, while using CPU. Ends when the file
 * `untilGone` is removed, or after `atMostMs`. Requires the `starve` capability.
 */
const starveMessage = z.object({
  type: z.literal('starve'),
  untilGone: z.string().min(1),
  atMostMs: z.int().positive(),
});
export type StarveMessage = z.infer<typeof starveMessage>;

/**
 * Offsets the process's wall clock by `byMs`; 0 restores it. Requires the `clock-jump` capability.
 * Such a worker reports its wall clock in every heartbeat.
 */
const setClockMessage = z.object({ type: z.literal('set-clock'), byMs: z.int() });

/**
 * Starts or stops simulating an exhausted connection pool. Lock requests wait in the process, but
 * `invoked` is still sent. Requires the `exhaust-pool` capability.
 */
const exhaustPoolMessage = z.object({ type: z.literal('exhaust-pool'), exhausted: z.boolean() });

/** Controller → worker. */
export const controllerMessage = z.union([
  initMessage,
  opMessage,
  goMessage,
  pingMessage,
  starveMessage,
  setClockMessage,
  exhaustPoolMessage,
]);
export type ControllerMessage = z.infer<typeof controllerMessage>;

const readyMessage = z.object({
  type: z.literal('ready'),
  version: z.literal(workerProtocolVersion),
  workerId: z.string(),
  pid: z.int().positive(),
  /**
   * The worker's capabilities: park point names, business action names, `renew`, `confirm`,
   * `renew-timer`, `renew-limit`, `bypass`, `mutation`, `fence`, `self-check`, `starve`,
   * `clock-jump`, `exhaust-pool`, `drawn-fence`, `other-lock`. A scenario that requires others is
   * rejected.
   */
  honours: z.array(z.string()),
});
export type ReadyMessage = z.infer<typeof readyMessage>;

/** Sent and timestamped just before the operation's first byte is written. */
const invokedMessage = z.object({
  type: z.literal('invoked'),
  id: z.string(),
  action: z.enum(['acquire', 'confirm', 'renew', 'release', 'business']),
  /** A renewal by the worker's own timer. */
  automatic: z.boolean(),
  atNs: timeNs,
  owner: z.string().optional(),
  fence: decimal.optional(),
});
export type InvokedMessage = z.infer<typeof invokedMessage>;

const parkedMessage = z.object({
  type: z.literal('parked'),
  id: z.string(),
  point: z.enum(parkPoints),
  atNs: timeNs,
});
export type ParkedMessage = z.infer<typeof parkedMessage>;

const resultMessage = z.object({
  type: z.literal('result'),
  id: z.string(),
  action: z.enum(['acquire', 'confirm', 'renew', 'release', 'business']),
  automatic: z.boolean(),
  /** ok: took effect. fail: had no effect. unknown: may take effect once, at any later time. */
  outcome: z.enum(['ok', 'fail', 'unknown']),
  /** A stable reason code. Always set for fail and unknown. */
  code: z.string().optional(),
  /** Escaped, human-readable text. */
  detail: z.string().optional(),
  owner: z.string().optional(),
  fence: decimal.optional(),
  grantedTtlMs: z.int().nonnegative().optional(),
  /** The holder's own deadline, counted from the first send of the acquire or renewal. */
  validUntilNs: timeNs.optional(),
  /** Server record of the grant (key, etcd key, node path). */
  record: z.string().optional(),
  /** Before the write call. Equals `completedAtNs` when nothing was sent. */
  invokedAtNs: timeNs,
  /** After the reply was parsed, or when the worker gave up. */
  completedAtNs: timeNs,
  /** Business: whether the write was accepted. A refusal has the outcome `fail`. */
  accepted: z.boolean().optional(),
  /** Business: the resource's sequence number of this write. */
  version: decimal.optional(),
  /** Business: answered from an earlier identical operation, nothing was applied again. */
  replayed: z.boolean().optional(),
});
export type ResultMessage = z.infer<typeof resultMessage>;

const heartbeatMessage = z.object({
  type: z.literal('heartbeat'),
  /** Consecutive, starting at 0. */
  seq: z.int().nonnegative(),
  atNs: timeNs,
  /** User plus system time of the process, in microseconds. */
  cpuUs: z.int().nonnegative().optional(),
  /** The worker's wall clock, as Unix time in ms. */
  wallMs: z.number().optional(),
});
export type HeartbeatMessage = z.infer<typeof heartbeatMessage>;

/** The worker has learned that it no longer holds the lock. */
const lostMessage = z.object({
  type: z.literal('lost'),
  lock: z.string(),
  reason: z.string(),
  atNs: timeNs,
});
export type LostMessage = z.infer<typeof lostMessage>;

const pongMessage = z.object({ type: z.literal('pong'), nonce: z.int(), atNs: timeNs });

/** The worker is exiting on its own. Only EOF may follow. */
const byeMessage = z.object({ type: z.literal('bye'), reason: z.string() });

/** Worker → controller. */
export const workerMessage = z.discriminatedUnion('type', [
  readyMessage,
  invokedMessage,
  parkedMessage,
  resultMessage,
  heartbeatMessage,
  lostMessage,
  pongMessage,
  byeMessage,
]);
export type WorkerMessage = z.infer<typeof workerMessage>;

/** Encodes a message as one newline-terminated line. */
export function encodeMessage(message: ControllerMessage | WorkerMessage): string {
  return `${JSON.stringify(message)}\n`;
}
