/**
 * The times that can decide a verdict. Each comment says what the time bounds, and what follows when it
 * runs out. A time that affects only a message or the speed of a test belongs beside its code.
 */

// Waits for an event. They end with the event, so a longer time slows only a failure.

/** A proxy fails a held request or drops its reply. Otherwise the fault is not proven. */
export const proxyActionMs = 5000;
/** A killed program closes its connections. Otherwise its end is not proven. */
export const disconnectMs = 3000;
/** The output of a command ends after its exit. Otherwise its children are killed. */
export const outputEndMs = 200;
/** A server answers a request. Otherwise it is slow or blocked, and the engine goes on without the reply. */
export const promptReplyMs = 200;
/** A running program acts on a reply, a connection or an overdue timer, or exits after its work. Otherwise the engine goes on without that. */
export const reactionMs = 1000;
/** B recovers the work of A, unless `app.takeover` is set. Otherwise there was no takeover. BullMQ needs 90 s, and pg-boss 2 minutes. */
export const defaultTakeoverMs = 180_000;
/** A timer of a server or a queue is late. After that, the expiry or the takeover counts as missing. */
export const lateTimerMs = 10_000;
/** A cron schedule has its next tick, in addition to `app.timeout`. Its shortest period is a minute. */
export const cronPeriodMs = 60_000;
/** A reused process needs more than twice its usual time. After that, it is replaced. */
export const probeMarginMs = 5000;

// Silence. No event shows that a program will send nothing more.

/** Silence after the last request of the work, plus twice the usual tail. The turn of the instance is then over, and on a known path its run. */
export const drainMs = 100;
/** The same in the first run, in which the tail is unknown. */
export const firstDrainMs = 1000;
/** The full wait: silence on a new path, or when no request marks the end of the work. The instance is then waiting or has finished, and later requests are its timers. */
export const idleMs = 2000;
/** The same in the first run, for a triggered service that has written without a lock. */
export const firstIdleMs = 4000;
/** The same if it has released a lock under which it did no work. Its real lock may be yet to come. */
export const firstWorklessMs = 10_000;
/** A lone run of a timer, from its first lock. A job that has not run by then is not tested, and data that has not changed is at rest. */
export const tickWatchMs = 11_000;
/** New companions sleep and send nothing new. They have then started up. A Celery worker first waits 1 s for its peers. */
export const companionStartMs = 1500;
/** Silence after a failed acquire, or an acquire without a reply. The instance is then taken to wait for the lock. */
export const lockWaitMs = 300;
/** A request is unanswered, or queued behind the held one. The engine then looks for what blocks it. */
export const slowRequestMs = 20;
/** Both instances wait for each other. The wait is then recorded, and watched until it ends. */
export const mutualWaitMs = 500;

// Polling, for what a server or a process does not announce.

/** The least time between two checks of a condition. A process counts as asleep if two checks in a row find it so. */
export const pollStepMs = 5;
/** Between two reads of the lock during a wait that depends on it. */
export const lockPollMs = 40;
/** Between two attempts to reach a service that is starting. */
export const readyPollMs = 25;
/** A read stands for the lock, unless a lease may end sooner. After that, the next request reads it again. */
export const readValidMs = 20;
/** A database's report of a wait is valid, because it may refresh its list no sooner. After that, it is asked again. */
export const blockerValidMs = 300;

// Tolerances and margins.

/** The error of a measured time. A larger difference is real. */
export const jitterMs = 5;
/** A request from before SIGSTOP stays in a socket buffer. A later one shows that the pause failed. */
export const lateRequestMs = 1000;
/** Bytes from before its pause leave a container. Later ones show that the pause failed. */
export const lateBytesMs = 100;
/** A program may compare the expiry of a lease row in whole seconds, so B starts this much later. The same goes for any other time that a real pause outlasts. */
export const rowPrecisionMs = 1000;
/** The shortest timeout of a client. One that moves on later has stopped waiting, and the trial does not count. */
export const minClientTimeoutMs = 400;
/** A delay that can outlast a timeout. An instance that then fails, although nothing raced with it, does not count. */
export const longDelayMs = 1000;
/** The most of its lease that a held instance keeps, beyond the time for its work. It then resumes. */
export const maxLeaseReserveMs = 2000;
/** The most delay that the slow baseline spreads over the critical section. */
export const maxSlowdownMs = 400;

// The times of single faults.

/** `pause`: a lease or another TTL of this length or more is not awaited, in a real pause or to confirm a violation. */
export const unawaitedLeaseMs = 120_000;
/** `overlap`, `error`: the longest work of A during which B may stand by. A longer wait could trigger B's timeouts, so B then starts late. */
export const maxStandbyMs = 3000;
/** `error`: without a limit in the file, the longest lease that is waited out to see whether a program keeps renewing it. */
export const maxWatchedLeaseMs = 60_000;
/** `pause`: a leader is paused once it has sent nothing for a third of its longest silence, within these bounds. */
export const leaderIdleMs = { min: 15, max: 700 };
/** `stop`: silence after SIGTERM. The handler has then done what it can do without the reply. */
export const signalHandlerMs = 300;
/** `lose-reply`: a server notices an expired session late. After that, the program is taken to keep the session alive. */
export const sessionGraceMs = 4000;
/** `cut`: a program notices a cut by its timers, so a lease of up to this length is never shortened. */
export const maxNaturalLeaseMs = 10_000;
/** `cut`: silence beyond the length of the critical section. A is then taken to wait for the lock service. */
export const cutOffSilenceMs = 200;
/** `waiter`, `lock-request`: B reacts to its fault. A then releases the lock. */
export const waiterReactionMs = 300;
/** `slow-holder`: a step takes this many leases. A client that still has its lock then renews it. */
export const slowHolderLeases = 1.25;
/** The longest lease that a waiter or a slow holder outwaits: by default, in one trial of a test, and if the user named the fault. */
export const maxOutwaitedLeaseMs = { implied: 10_000, once: 60_000, named: 120_000 };
