/** Runs a planned trial in a slot of the queue, and repeats it if its result is in doubt. */
import { formatDuration } from '../../base/domain/duration.ts';
import { failsOnBreach } from '../../chaos/result/trial.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import { placeText } from '../../chaos/model/trial-names.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { TakeoverTimes } from '../engine/takeover.ts';
import type { TimelineBudget } from '../explain/timeline.ts';
import type { RequestObserver } from '../instance/instance.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { maxOutwaitedLeaseMs } from '../testbed/timing.ts';
import { whyNotRepeat } from './confirmations.ts';
import { allowingForExpiry } from './expiry-check.ts';
import type { LiveNotes } from './progress.ts';
import {
  afterRepeat,
  type AttemptLimits,
  isBestEvidence,
  maxUnplannedAttempts,
  needsRepeat,
  requirePlanned,
  untilEvidence,
  afterMoreVariation,
} from './repeats.ts';
import { restartNote } from './speed-hints.ts';
import type { Ticket, TrialQueue, Turn } from './trial-queue.ts';
import { runTrial, type ExecutedTrial } from './trial.ts';

/** What the trials of all parts share. */
export interface SharedState {
  /** The deadline, from `performance.now()`. */
  readonly endsAtMs: number;
  readonly timelines: TimelineBudget;
  readonly observer: RequestObserver;
}

export interface TrialRunnerOptions {
  readonly naturalExpiry: boolean;
  readonly failFast: boolean;
  /** Of a trial whose fault is not proven. Default: 1. */
  readonly maxAttempts?: number | undefined;
}

interface RunnerContext {
  readonly baseline: Baseline;
  readonly options: TrialRunnerOptions & SharedState;
  readonly queue: TrialQueue<KeptProcesses>;
  readonly notes: LiveNotes;
  readonly finished: () => readonly TrialReport[];
  readonly hasStopped: (fault: AppFaultName) => boolean;
  /** Whether temporary lock servers stand in for the user's in this trial. */
  readonly runsInLab: (plan: TrialSpec) => boolean;
  readonly show: (activity: string) => void;
}

interface RunSettings {
  /** Unless it is set, the trial has new processes, the user's own JVM options and the full wait, and counts as evidence. */
  readonly sharing?: Turn;
  readonly naturalExpiry?: boolean;
  /** It runs alone and with the full wait, like evidence, but may reuse processes. */
  readonly isRepeat?: boolean;
}

/** A kept process may be the cause of a failure, so only new ones can confirm it. */
function needsNewProcesses({ report, keptState }: FinishedTrial): boolean {
  const { outcome, violations, problem } = report;
  const hasFailed = outcome === 'inconclusive' || problem !== undefined || violations.length > 0;
  return keptState === true || hasFailed;
}

/** @param mayDiffer another trial ran beside it, or its JVM had other options */
function withSharing(report: TrialReport, mayDiffer = false): TrialReport {
  const isShared = mayDiffer || report.instances.some(({ reused }) => reused);
  return isShared ? { ...report, shared: true } : report;
}

/** The rank of a repetition or a confirmation. */
const urgent = -1;

export class TrialRunner {
  readonly #context: RunnerContext;
  readonly #takeovers = new TakeoverTimes();

  constructor(context: RunnerContext) {
    this.#context = context;
  }

  /** @returns undefined if its fault has stopped */
  async run(plan: TrialSpec, ticket: Ticket): Promise<FinishedTrial | undefined> {
    const { queue, notes, hasStopped, show } = this.#context;
    const result = await queue.submit(ticket, async (pool, sharing) => {
      if (hasStopped(plan.fault)) return undefined;
      show(`${plan.fault} ${plan.pair === undefined ? '' : 'pair '}${placeText(plan)}`);
      notes.add('restarts', restartNote(pool.evidence));
      return this.#execute(pool, plan, { sharing });
    });
    if (result === undefined) return undefined;
    const repeat = (note: string): Promise<FinishedTrial> =>
      queue.submit({ fault: plan.fault, rank: urgent, alone: true }, (pool) => {
        notes.add(note, note);
        return this.#execute(pool, plan);
      });
    const last = await untilEvidence(result, repeat, () => this.#attemptLimits(plan));
    return requirePlanned(await this.#repeatIfDoubtful(plan, last));
  }

  /** Once one trial has not gone as planned in any attempt, the fault cannot pass, so no other is repeated. */
  #attemptLimits(plan: TrialSpec): AttemptLimits {
    const { options, finished } = this.#context;
    const isSettled = finished().some(
      ({ fault, problem }) => fault === plan.fault && problem?.code === 'not-as-planned',
    );
    return { unproven: options.maxAttempts ?? 1, unplanned: isSettled ? 1 : maxUnplannedAttempts };
  }

  /** Runs it once, before any planned trial. */
  runNext(plan: TrialSpec): Promise<FinishedTrial> {
    const ticket = { fault: plan.fault, rank: urgent };
    return this.#context.queue.submit(ticket, (pool) => this.#execute(pool, plan));
  }

  runWithNaturalExpiry(plan: TrialSpec): Promise<FinishedTrial> {
    const { queue, baseline, options, show } = this.#context;
    const { leaseMs = 0 } = baseline.profile;
    // It is likely to end the test. A trial beside it could only call for another such wait.
    const alone = options.failFast;
    return queue.submit({ fault: plan.fault, rank: urgent, alone }, (pool) => {
      show(`confirming: waiting for the ${formatDuration(leaseMs)} lease to expire`);
      return this.#execute(pool, plan, { naturalExpiry: true });
    });
  }

  /** A short lease ends sooner than the next tick of a schedule, which a confirmation would need. */
  get #waitsForExpiry(): boolean {
    const { options, baseline } = this.#context;
    const { leaseMs = Infinity } = baseline.profile;
    const isShort = baseline.unit.isScheduled && leaseMs <= maxOutwaitedLeaseMs.implied;
    return options.naturalExpiry || isShort;
  }

  async #repeatIfDoubtful(plan: TrialSpec, result: FinishedTrial): Promise<FinishedTrial> {
    const { queue, baseline, finished, show } = this.#context;
    const needsSerialRun = ({ report }: FinishedTrial): boolean =>
      // The serial runs of a schedule were far enough apart to show the values that follow the clock.
      !baseline.unit.isScheduled &&
      report.violations.some(({ kind }) => kind === 'serial') &&
      isBestEvidence(report, finished());
    const isOpen = (): boolean => needsRepeat(result, finished());
    if (!isOpen() && !needsSerialRun(result)) return result;
    return queue.submit({ fault: plan.fault, rank: urgent, alone: true }, async (pool) => {
      show(`repeating ${result.report.id} alone, to check its result`);
      const repeat = (): Promise<FinishedTrial> => this.#execute(pool, plan);
      const variesMore = async (trial: FinishedTrial): Promise<boolean> =>
        needsSerialRun(trial) && baseline.furtherRuns.repeat(pool, baseline);
      if (await variesMore(result)) return afterMoreVariation(result, await repeat());
      const again = async (): Promise<FinishedTrial> => {
        if (needsNewProcesses(result)) return repeat();
        const kept = await this.#execute(pool, plan, { isRepeat: true });
        return kept.report.shared === true && needsNewProcesses(kept) ? repeat() : kept;
      };
      const second = isOpen() ? afterRepeat(result, await again()) : result;
      const isChecked = needsSerialRun(result) && result.keptState !== true;
      if (isChecked || !(await variesMore(second))) return second;
      return afterMoreVariation(second, await repeat());
    });
  }

  async #execute(
    pool: KeptProcesses,
    plan: TrialSpec,
    { sharing, isRepeat = false, naturalExpiry = this.#waitsForExpiry }: RunSettings = {},
  ): Promise<FinishedTrial> {
    const { baseline, options, finished } = this.#context;
    const { jvm, file } = pool.testbed;
    const isReported = finished().some(({ violations }) =>
      violations.some(({ cause }) => cause?.code === 'lease-too-long'),
    );
    const leftMs = options.endsAtMs - performance.now();
    const settings = {
      isFresh: sharing === undefined && !isRepeat,
      waitsInFull: isRepeat || baseline.unit.isScheduled,
      isStrict: failsOnBreach(plan.fault, baseline.namedFaults, finished()),
      observer: options.observer,
      naturalExpiry,
      maxLeaseMs: isReported ? undefined : file.lock.maxLease,
      takeovers: this.#takeovers,
      pause: sharing?.pause,
      isInLab: this.#context.runsInLab(plan),
      isLeaseTooLong: whyNotRepeat(baseline.profile.leaseMs, leftMs) !== undefined,
    };
    const run = (): Promise<ExecutedTrial> => runTrial(pool, baseline, plan, settings);
    const executed = await (sharing && jvm ? jvm.withQuickStart(pool.testbed, run) : run());
    const result = await allowingForExpiry(pool, baseline, executed, finished());
    const report = options.timelines.limit(result.report);
    const mayDiffer = sharing && (sharing.hadCompany() || jvm !== undefined);
    return { ...result, report: withSharing(report, mayDiffer) };
  }
}
