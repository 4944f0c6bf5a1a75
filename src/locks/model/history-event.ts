/**
 * History format v1: JSON Lines, a header line and one event a line. In JSON, 64-bit numbers are
 * decimal strings. Documented for other programs by the JSON Schema that `fencepost check --schema`
 * prints.
 */
import type { Evidence } from '../../base/domain/evidence.ts';
import type { FencingToken } from './fence.ts';
import type { InvariantSpec } from './invariant-spec.ts';

/**
 * ok: took effect between invoke and complete. fail: definitely had no effect. unknown: may take
 * effect once, at any later time.
 */
export type Outcome = 'ok' | 'fail' | 'unknown';

export type HistoryAction =
  | 'acquire'
  | 'confirm'
  | 'renew'
  | 'release'
  | 'write'
  | 'effect'
  | 'checkpoint';

export type EventSource = 'worker' | 'proxy' | 'service' | 'resource' | 'driver';

export interface HistoryHeader {
  readonly schemaVersion: 1;
  readonly kind: 'header';
  readonly runId?: string;
  readonly scenario?: string;
  readonly scenarioHash?: string;
  readonly tool?: string;
  readonly seed?: string;
  /** Names the clock of `atNs`. Events that name another clock are never subtracted from it. */
  readonly clock: string;
  /** Wall-clock time of `atNs` 0, RFC 3339. Aligns the history with other sources. */
  readonly startedAt?: string;
  /** The most by which the clocks of two processes differ. 0 if they read one clock. */
  readonly maxSkewMs?: number;
  /** How the protected resource compares fences. */
  readonly accept?: 'greater' | 'greater-or-equal' | 'any';
  /** The declared invariants, which `check` uses by default. */
  readonly invariants?: readonly InvariantSpec[];
}

interface EventBase {
  /** The order of observation: consecutive from 0, assigned by the recorder. */
  readonly seq: number;
  /** Monotonic nanoseconds since the run began, on `clock`. */
  readonly atNs: bigint;
  /** Only when it differs from the header's clock. */
  readonly clock?: string | undefined;
  /** `A`, `B`, `nemesis`, `observer`. A worker continues under a new id after an unknown outcome. */
  readonly process: string;
  readonly source: EventSource;
}

/** A worker starts an operation. The timestamp is taken before the request is sent. */
export interface InvokeEvent extends EventBase {
  readonly kind: 'invoke';
  /** Unique id of this operation in the history. */
  readonly op: string;
  readonly action: HistoryAction;
  readonly worker: string;
  readonly attempt: number;
  readonly lock: string;
  readonly owner?: string | undefined;
  readonly fence?: FencingToken | undefined;
  readonly resource?: string | undefined;
  /** Business step of a write, effect or checkpoint: `close-order`, `pay-order`, `release-stock` … */
  readonly business?: string | undefined;
  /** The affected order, item or task: one fenced row of the resource. */
  readonly subject?: string | undefined;
  /** Idempotency key of a business effect. */
  readonly effectId?: string | undefined;
  readonly requestId?: string | undefined;
  readonly queuedMs?: number | undefined;
  /** Requested lease in milliseconds, on acquire and renew. */
  readonly leaseMs?: number | undefined;
  /** How long an acquire may wait for a busy lock. 0 means one attempt. */
  readonly waitMs?: number | undefined;
  /** `shared` on acquire, renew and release of a read lock. The default is exclusive. */
  readonly mode?: 'exclusive' | 'shared' | undefined;
  /** On a semaphore acquire: the maximum number of permits held at once. */
  readonly limit?: number | undefined;
  /** On a semaphore acquire: the number of permits taken. The default is 1. */
  readonly permits?: number | undefined;
}

/** The operation's reply was parsed (ok, fail), or the worker stopped waiting (unknown). */
export interface CompleteEvent extends EventBase {
  readonly kind: 'complete';
  readonly op: string;
  readonly outcome: Outcome;
  readonly code?: string | undefined;
  readonly fence?: FencingToken | undefined;
  /**
   * Whether a resource write was applied. `false` means that the resource rejected it (outcome
   * fail), or that it repeated an earlier effect (outcome ok, code `duplicate`). Omitted if the
   * request never reached the resource.
   */
  readonly accepted?: boolean | undefined;
  readonly grantedTtlMs?: number | undefined;
  /** The holder's own deadline on this clock, from the start of the acquire. */
  readonly validUntilNs?: bigint | undefined;
  /** Reentrant locks: the hold count that the service reported after this operation. */
  readonly holdCount?: number | undefined;
  /** On a granted acquire: the wait before the successful request. The remainder is latency. */
  readonly queuedMs?: number | undefined;
  /** On a granted acquire: the remaining lease when the reply arrived. */
  readonly ttlMs?: number | undefined;
  /** Order given by the resource to accepted writes; compared only within one `subject`. */
  readonly version?: bigint | undefined;
}

export interface FaultEvent extends EventBase {
  readonly kind: 'fault';
  readonly phase: 'begin' | 'end';
  readonly fault: string;
  /** Pairs begin and end. */
  readonly faultId: string;
  readonly target?: string | undefined;
  readonly evidence: readonly Evidence[];
}

/** The fault in the last event of an interrupted run. It has a begin and no end. */
export const cutShortFault = 'run-cut-short';

/** A worker was notified that it lost the lock (lost session, watch, watchdog). */
export interface NoticeEvent extends EventBase {
  readonly kind: 'notice';
  readonly notice: 'lost';
  readonly worker: string;
  readonly lock: string;
  readonly owner?: string | undefined;
  readonly fence?: FencingToken | undefined;
  readonly reason?: string | undefined;
}

/**
 * A fact read from the service or resource by an observer other than the worker.
 * - `grant`: the service's record of a grant, with its owner, fence and position (`order`)
 * - `lock-state`: the holder when read, or `absent: true`
 * - `expiry`, `removal`: the record ended; `cause` says how that is known
 * - `effect-row`: the resource's ledger shows this effect
 * - `read-to-end`: this witness's list (grants, or the ledger if `resource` is set) is complete
 *
 * `read-to-end` follows the rows of its list. Written after quiescence, it lets the checker
 * conclude that an unobserved effect did not happen.
 */
export interface ObservationEvent extends EventBase {
  readonly kind: 'observation';
  readonly fact: 'lock-state' | 'grant' | 'expiry' | 'removal' | 'effect-row' | 'read-to-end';
  readonly lock: string;
  readonly owner?: string | undefined;
  readonly fence?: FencingToken | undefined;
  readonly absent?: boolean | undefined;
  /** The TTL on the server when read, in ms. */
  readonly ttlMs?: number | undefined;
  /** removal/expiry: `released`, `expired`, `force-released`, `removed-early`, `session-ended`, `unknown`. effect-row: why it was refused. */
  readonly cause?: string | undefined;
  /** Position in the service's or resource's own order (revision, zxid, stream index, row version). */
  readonly order?: bigint | undefined;
  /**
   * The service history that `order` belongs to (replication ID). Orders compare only within it.
   */
  readonly epoch?: string | undefined;
  readonly business?: string | undefined;
  readonly subject?: string | undefined;
  readonly effectId?: string | undefined;
  readonly accepted?: boolean | undefined;
  readonly resource?: string | undefined;
  /** The source: `acquire stream`, `etcd revisions`, `ledger` … */
  readonly witness: string;
}

export type HistoryEvent =
  | InvokeEvent
  | CompleteEvent
  | NoticeEvent
  | FaultEvent
  | ObservationEvent;

export interface History {
  readonly header: HistoryHeader;
  readonly events: readonly HistoryEvent[];
}
