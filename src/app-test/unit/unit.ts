/**
 * A unit of work is what each instance does once in a run: a process, a request, a tick, a task or
 * a term. The engine and the strategies use this interface instead of `app.mode`, `app.trigger` or
 * the kind of a cycle. They also read what the first runs measured, such as `routine` and
 * `triggerWaits` of the profile.
 *
 * `engine/tick-drain.ts` and `engine/incidental-writes.ts` are exceptions. They apply only to ticks,
 * and read the `TickCycle` of each instance.
 */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Enqueueing } from '../file/enqueue.ts';
import type { Instance } from '../instance/instance.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { WorkWatch } from './work-watch.ts';

/** What a strategy may rely on. It is plain data. */
export interface UnitTraits {
  readonly kind: 'process' | 'request' | 'tick' | 'task' | 'term';
  /** The program exits when it has done its work. */
  readonly endsWithExit: boolean;
  /** A caller waits for the work, for at most `app.timeout`. */
  readonly hasCaller: boolean;
  /** The program works without being asked, and goes on until it is stopped. */
  readonly isUnprompted: boolean;
  /** An instance that has started up can wait for its unit for any length of time. */
  readonly canStandBy: boolean;
  /** A queue gives an instance its unit. Nobody but that queue repeats a unit that gave up. */
  readonly isQueued: boolean;
  /** The lock under test is the queue's claim on the unit. */
  readonly lockIsClaim: boolean;
  /** The request that begins the unit is known, so the requests of the start-up can be told from it. */
  readonly hasOpener: boolean;
  /** Other jobs of the program may take and release their own locks during the unit. */
  readonly hasOtherJobs: boolean;
  /** An instance that finds the lock busy, or no work, tries again in a later round. */
  readonly triesAgain: boolean;
  /** The lock is acquired and released within the unit, so a trial can follow it from A to B. */
  readonly isBounded: boolean;
  /** An event shows the end of the unit, also if it gives up. Otherwise only silence does. */
  readonly showsEnd: boolean;
  /** Each unit waits for seconds or minutes before it begins. */
  readonly isScheduled: boolean;
}

/** The units of one run. */
export interface UnitOfWork {
  /** Runs when the servers have been reset. @param names the instances that the run will use */
  prepare?(names: readonly InstanceName[]): Promise<void> | void;
  /** Gives an instance its unit, and then makes it wait for the next. Call it before the first request. */
  attach?(instance: Instance): void;
  /** Whether a running instance has finished its unit. */
  hasEnded(instance: Instance): boolean;
  /** Whether it has asked for its next unit in a way that leaves no room for late work. */
  awaitsNext?(instance: Instance): boolean;
  /** Gives a process the unit of another actor too. */
  deliverTo?(instance: Instance, actor: InstanceName): Promise<unknown>;
  /** Whether no work is pending, once the instances seem to have finished. @throws {Inconclusive} */
  isDrained?(instances: readonly Instance[]): boolean;
  /** Keeps an instance that has finished from waiting for work at a server. */
  rest?(instance: Instance): Promise<void>;
  close?(): Promise<void>;
  /** Lets an instance that has finished do another unit. @returns whether that unit has since done all its steps */
  repeat?(instance: Instance): () => boolean;
  /** The silence after which an instance that has begun is taken to wait, or to have finished. */
  idleMs(instance: Instance): number;
  /** The longest wait for a unit to begin, in addition to `app.timeout`. */
  readonly delayMs?: number;
}

export interface UnitKind {
  /** @param profile undefined in the first run */
  traits(profile: TimingProfile | undefined): UnitTraits;
  /** How a run enqueues the units itself, in place of a step of the application file. */
  enqueueing?(profile: TimingProfile | undefined): Enqueueing | undefined;
  open(watch: WorkWatch): UnitOfWork;
}

export const noTraits: Omit<UnitTraits, 'kind'> = {
  endsWithExit: false,
  hasCaller: false,
  isUnprompted: false,
  canStandBy: false,
  isQueued: false,
  lockIsClaim: false,
  hasOpener: false,
  hasOtherJobs: false,
  triesAgain: false,
  isBounded: false,
  showsEnd: false,
  isScheduled: false,
};
