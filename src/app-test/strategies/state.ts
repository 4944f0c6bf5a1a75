/** What a strategy sees of a trial after each action. It is plain data. */
import type { Evidence } from '../../base/domain/evidence.ts';
import type { InstanceName, PausePoint } from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { LockEntry } from '../../chaos/services/services.ts';
import type { Disturbance, RecordedRequest } from '../record/trial.ts';

/** What an instance is waiting for. */
export interface BlockedBy {
  /**
   * - `lock`, `database`: the other instance holds what it needs
   * - `polling`, `silence`: it makes no progress, for an unknown reason
   * - `lease`: it was still running when the lease of the held instance was about to end
   */
  readonly kind: 'lock' | 'database' | 'polling' | 'silence' | 'lease';
  readonly text: string;
}

export interface HeldLock extends Pick<LockEntry, 'expiry'> {
  readonly name: string;
  /** The time left, or the timeout of its session. */
  readonly leftMs: number | undefined;
  /** Only the program knows the length of its lease, so `leftMs` is merely a lower bound. */
  readonly unknownLease?: boolean;
  readonly inSession: boolean;
}

export interface HeldRequest extends Pick<RecordedRequest, 'channel' | 'text'> {
  /** The server has answered it, or its retry. */
  readonly delivered: boolean;
  /** The program exited while it was held. */
  readonly abandoned?: boolean;
  /** The program stopped waiting for it while it was held. */
  readonly timedOut?: boolean;
  /** The program closed its connection while it was held. */
  readonly closed?: boolean;
  /** A later request waits for it, on the same connection. */
  readonly blocksOthers?: boolean;
  readonly fromMs?: number;
  readonly toMs?: number | undefined;
}

/** A request of the lock client. */
export interface LockRequest {
  readonly point: PausePoint;
  readonly arrivedMs: number;
  /** Undefined for one that reads or writes the lock. */
  readonly control?: 'lease' | 'subscription' | 'keepalive' | undefined;
}

export interface InstanceState {
  readonly started: boolean;
  /** It is at a breakpoint now. */
  readonly held: boolean;
  /** The request at its latest breakpoint. */
  readonly lastHeld?: HeldRequest | undefined;
  readonly finished: boolean;
  readonly exited: boolean;
  /** Its trigger has returned. */
  readonly answered: boolean;
  /** It exited with an error, or its trigger failed. */
  readonly failed: boolean;
  /** An invariant of the user's is violated, and it may have skipped its work and said so. */
  readonly gaveUp?: boolean;
  /** As of the latest wait for this instance. */
  readonly blockedBy?: BlockedBy | undefined;
  readonly locks: readonly HeldLock[];
  readonly requests: readonly RecordedRequest[];
  /** Those of its lock client's requests that are not in `requests`. */
  readonly controls?: readonly LockRequest[];
  /** How it ended, for a message. */
  readonly summary: string;
}

export interface TrialState extends Readonly<Record<InstanceName, InstanceState>> {
  /** The latest wait reached its limit. */
  readonly timedOut: boolean;
  /** At the `during` check, B had acquired a record that A held when the fault began. */
  readonly takeover: boolean;
  /** When B acquired such a record, also before that check. */
  readonly takeoverMs?: number | undefined;
  /** `app.takeover`. */
  readonly takeoverLimitMs?: number | undefined;
  /** B is polling for the work that A has lost, and a timer of its own may yet recover it. */
  readonly recovering?: boolean;
  /** B may claim other tasks besides the one that A has lost. */
  readonly isQueue?: boolean;
  /** Why the latest `expire` did not end the lease. `no-expiry` is a violation. */
  readonly unexpired?: 'no-expiry' | 'row-locked' | undefined;
  /** Why a lease may have ended, or a request timed out, although no action caused it. */
  readonly disturbance?: string | undefined;
  readonly disturbedAs?: Disturbance['fault'] | undefined;
  /** fencepost has renewed a lease during a turn, so its holder may think that it has ended. */
  readonly prolonged?: boolean;
  readonly deadlocked: boolean;
  /** The trap has sprung. */
  readonly trapped?: boolean;
  /** The lock service has sessions, whose end closes a connection. */
  readonly hasSessions: boolean;
  /** An `expire` has ended a database session. */
  readonly endedSession?: boolean;
  readonly evidence: readonly Evidence[];
  /** The declared invariants that the latest `after` check found violated. */
  readonly violated: readonly Violation[];
}
