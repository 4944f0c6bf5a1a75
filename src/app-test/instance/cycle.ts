/** What the first runs have shown about a service that works in ticks or tasks. */
import type { Enqueueing } from '../file/enqueue.ts';
import type { Backlog } from '../testbed/backlog.ts';

interface Cycle {
  /** The signature of the request that begins a tick, or takes a task. Earlier requests are start-up. */
  readonly opener: string;
  /** How often the start-up sends each signature. The IDs of points count those requests too. */
  readonly startupCounts: ReadonlyMap<string, number>;
  /** Why its process cannot be kept for the next run. */
  readonly restartReason?: string | undefined;
}

export interface TickCycle extends Cycle {
  readonly kind: 'tick';
  /** It sleeps for seconds before its first tick, so both instances must use the same tick. */
  readonly isScheduled: boolean;
  /** Requests of other work could wait behind the acquire of the next tick. */
  readonly sharesChannel: boolean;
  /** The longest silence within a tick, outside its critical section. */
  readonly longestGapMs: number;
  /** The replies that its acquire and its release get when they succeed. */
  readonly replies: Readonly<Record<'acquire' | 'release', string | undefined>>;
}

export interface TaskCycle extends Cycle {
  readonly kind: 'task';
  readonly enqueueing: Enqueueing;
  /** The command reaches the queue through a proxy, so it can start before its turn. */
  readonly holdsEnqueue: boolean;
  /** The key or table from which a worker takes its task. */
  readonly source: string;
  /** The signatures of the requests that ask for a task. */
  readonly polls: ReadonlySet<string>;
  /** The masked keys of those that block. */
  readonly awaitedKeys: ReadonlySet<string>;
  /** Globs for the keys and tables of the queue. */
  readonly leftOut: readonly string[];
  /** The signatures of the task's own requests. */
  readonly work: ReadonlySet<string>;
  /** The signatures that a worker sends without a task. Every run may add to them. */
  readonly background: Set<string>;
  readonly backlog: Backlog;
  /** From the end of the command to the first request of the task. */
  readonly takeMs: number;
  /** A silence that is longer than any within a task. */
  readonly quietMs: number;
  /** The lock under test is the queue's claim on the task, so B takes over only if the queue delivers it again. */
  readonly isClaimed: boolean;
  /** The worker sends a blocking read only when it has finished its task. */
  readonly blocksWhenDone: boolean;
}
