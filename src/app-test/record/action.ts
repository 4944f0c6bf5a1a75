/** What a strategy can do to a trial. Actions are plain data, and are saved in its record. */
import type { InstanceName, PausePoint, TrialEvent } from '../../chaos/model/app-report.ts';

/**
 * Which requests of an instance wait in its proxies.
 * - `all`
 * - `requests`: connection setup passes, so that the instance can find a new primary
 * - `work`: session setup and renewals pass too, so that the instance keeps its lease
 */
export type Suspension = 'all' | 'requests' | 'work';

/** Where a proxy stops an instance: before it forwards a request, or before it returns the reply. */
export interface Breakpoint {
  readonly point: PausePoint;
  readonly at: 'request' | 'reply';
  /** The requests that wait once the breakpoint is reached. By default, other requests pass. */
  readonly suspends?: Suspension;
}

/** A fault at one request of the lock client. Unlike a breakpoint, it needs no further action. */
export interface Trap {
  readonly instance: InstanceName;
  readonly point: PausePoint;
  /** A delay lasts until `end-delay`. */
  readonly effect: 'delay' | 'error' | 'lost-reply';
}

/**
 * What to wait for.
 * - `ready`: an instance on standby could begin its work, or has finished
 * - `point`: it is at its breakpoint, or has finished
 * - `stuck`: the same, or it is blocked
 * - `turn`: the same while the other instance is held and keeps its lease. It ends before that
 *   lease does, and one failed acquire counts as blocked.
 * - `gives-up`: as `turn`, but waiting for a lock does not count as blocked
 * - `overtakes`: it is at its breakpoint, has exited, or has had the lock and finished
 * - `stops-waiting`: it has begun the work that needs the lock, has released the lock, or has ended
 * - `quiet`: it has exited, or has made no progress for `quietMs`
 * - `idle`: it has exited, or has sent nothing at all for `quietMs`
 * - `takeover`: it has acquired a lock that A lost, or `app.takeover` has passed
 * - `works`: it has sent work under its lock, has lost the lock, or has exited
 * - `unlocked`: it holds no lock, or has exited
 * - `led`: some instance has begun a leader's work since the fault, or all have exited
 * - `trapped`: its trap has sprung, or it has exited
 * - `trap-answered`: the server has answered the request of its trap, or closed that connection
 * - `finished`
 * - `end`: all instances have finished, or can never finish
 */
export type Condition =
  | 'ready'
  | 'point'
  | 'stuck'
  | 'turn'
  | 'gives-up'
  | 'overtakes'
  | 'stops-waiting'
  | 'quiet'
  | 'idle'
  | 'takeover'
  | 'works'
  | 'unlocked'
  | 'led'
  | 'trapped'
  | 'trap-answered'
  | 'finished'
  | 'end';

interface InstanceActions {
  readonly start: {
    readonly breakpoint?: Breakpoint | undefined;
    readonly trap?: Trap | undefined;
    /** The instance starts up, but does not begin its work until `deliver`. */
    readonly standby?: boolean;
    /** No process is started. The trigger is sent to the other instance again. */
    readonly sameProcess?: boolean;
  };
  readonly wait: {
    readonly until: Condition;
    /** Without a limit, the trial is inconclusive after `app.timeout`. */
    readonly withinMs?: number;
    readonly quietMs?: number;
    /** fencepost renews the lease of the other instance meanwhile. It always does so under `overlap`. */
    readonly prolongs?: boolean;
  };
  readonly suspend: { readonly what: Suspension };
  /** Forwards whatever is held or suspended, and sets the next breakpoint. */
  readonly deliver: { readonly breakpoint?: Breakpoint | undefined };
  /** As `deliver`, but the held request gets an error instead of being executed. */
  readonly fail: { readonly breakpoint?: Breakpoint | undefined };
  /** Closes the connection instead of delivering the held reply. */
  readonly 'lose-reply': unknown;
  /** Forwards the request that the instance's trap has delayed. */
  readonly 'end-delay': unknown;
  /** SIGSTOP. */
  readonly pause: {
    /** After the pause, the instance's timers run before it receives what the lock service sent meanwhile. */
    readonly timersFirst?: boolean;
  };
  /** Chooses the length of a later `outlast`, while every server can still be read. */
  readonly 'time-pause': unknown;
  /** Keeps the instance paused in real time: for `app.maxPause`, or until its lease and its other short-lived records have ended. */
  readonly outlast: unknown;
  /** SIGCONT. A held request is delivered first; a held reply is not. */
  readonly resume: unknown;
  /** SIGKILL. */
  readonly crash: unknown;
  /** SIGTERM. */
  readonly stop: unknown;
  /** Ends the leases of the instance. */
  readonly expire: {
    /** Completes the sentence "the lock had no expiry when A …". */
    readonly situation: string;
    /** `wait` does not shorten the lease, and `shorten` does not wait for it. By default, both. */
    readonly only?: 'wait' | 'shorten';
    /** B is still to run. A lock without expiry is then a violation only if B does not get it. */
    readonly beforeB?: true;
  };
  /** Holds the instance's traffic to and from the lock service. */
  readonly cut: unknown;
  readonly heal: unknown;
  /** Closes the instance's connections to the lock service, and refuses new ones until `reconnect`. */
  readonly disconnect: unknown;
  readonly reconnect: unknown;
  /** Ends the sessions and etcd leases of an instance that waits for the lock. */
  readonly 'end-session': unknown;
  /** Renews the instance's leases on the server, if the system allows that. */
  readonly prolong: unknown;
  /** Adds a waiter of fencepost's own to the queue of the lock, until `dequeue`. */
  readonly enqueue: unknown;
  readonly dequeue: unknown;
  /** Injects a server fault. `restore-replication` ends a lasting one, and `await-election` waits for the other side of a partition. */
  readonly server: { readonly fault: string };
  /** Adds an event to the record. */
  readonly note: Pick<TrialEvent, 'kind' | 'text' | 'isOnServers'>;
  /** Checks the invariants. `after` stops the instances first. */
  readonly check: { readonly when: 'during' | 'after' };
  /** Removes the locks of the stopped instances, and runs this one again, alone. */
  readonly rerun: unknown;
}

export type ActionType = keyof InstanceActions;

export type Action<Type extends ActionType = ActionType> = {
  [One in Type]: { readonly type: One; readonly instance: InstanceName } & InstanceActions[One];
}[Type];
