/** What the first runs have shown about a service that works in ticks or tasks. */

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
  /** The server of the queue. */
  readonly channel: string;
  /** The key from which a worker takes its task. */
  readonly source: { readonly name: string; readonly record: string };
  /** All the records that the opener names. */
  readonly records: readonly string[];
  /** The masked names of the keys that belong to the queue. */
  readonly keys: ReadonlySet<string>;
  /** The signatures of the task's own requests. */
  readonly work: ReadonlySet<string>;
  /** The signatures that a worker sends without a task. Every run may add to them. */
  readonly background: Set<string>;
  /** The queue has only one task, so the second instance gets a copy. */
  readonly needsCopy: boolean;
  /** The worker sends a blocking read only when it has finished its task. */
  readonly blocksWhenDone: boolean;
}
