/** Runs the trials of a test, one at a time: for each fault, its points, follow-ups and confirmations. */
import { isInShard } from '../chaos/shards/shard-share.ts';
import { amount } from '../domain/amount.ts';
import { formatDuration } from '../domain/duration.ts';
import type { AppFaultName } from '../domain/run/app-faults.ts';
import {
  placeText,
  plannedId,
  pointText,
  trialId,
  type PausePoint,
  type TrialReport,
  type Unrepeated,
} from '../domain/run/app-report.ts';
import type { Shard } from '../domain/run/shard.ts';
import type { Baseline } from './baseline.ts';
import {
  confirmationCandidates,
  failures,
  unconfirmedInvariants,
  whyNotRepeat,
} from './confirmations.ts';
import type { TestContext } from './context.ts';
import { TakeoverTimes } from './engine/takeover.ts';
import type { AppEnvironment } from './environment.ts';
import { Inconclusive } from './inconclusive.ts';
import { isSamePoint, limitByRank, priority } from './points.ts';
import { planTrials, strategies } from './strategies/registry.ts';
import type { FinishedTrial, TrialPlan } from './strategies/strategy.ts';
import { runTrial } from './trial.ts';

export interface SweepOptions {
  /** Trial IDs, separated by commas. */
  readonly only: string | undefined;
  readonly shard: Shard | undefined;
  readonly naturalExpiry: boolean;
  readonly failFast: boolean;
  readonly maxPoints: number;
  readonly maxPairs: number;
}

type Options = SweepOptions & {
  /** The deadline, from `performance.now()`. */
  readonly endsAtMs: number;
};

/** The same problem is likely to recur, and each timeout is expensive. */
const maxTimeouts = 3;
/** With `--fail-fast`, the faults take turns of this length, so that a long sweep hides no other. */
const turnMs = 60_000;

/** Yields after each trial. */
type Trials<Result = readonly FinishedTrial[]> = AsyncGenerator<void, Result>;

/** Its results stay available if `run` is interrupted. */
export class Sweep {
  readonly trials: TrialReport[] = [];
  readonly confirmations: TrialReport[] = [];
  readonly notCovered: string[] = [];
  /** IDs of the selected trials, of any shard, whose points do not depend on timing. */
  readonly expected: string[] = [];
  readonly #context: TestContext;
  readonly #baseline: Baseline;
  readonly #options: Options;
  readonly #takeovers = new TakeoverTimes();

  constructor(context: TestContext, baseline: Baseline, options: Options) {
    this.#context = context;
    this.#baseline = baseline;
    this.#options = options;
  }

  async run(faults: readonly AppFaultName[]): Promise<void> {
    const { only, failFast } = this.#options;
    if (only !== undefined) this.notCovered.push(`--only restricted the test to ${only}.`);
    const queue = faults.map((fault) => this.#runFault(fault));
    try {
      for (let turn = queue.shift(); turn !== undefined; turn = queue.shift()) {
        const endMs = failFast ? performance.now() + turnMs : Infinity;
        let step = await turn.next();
        while (step.done !== true && performance.now() < endMs) step = await turn.next();
        if (step.done !== true) queue.push(turn);
      }
    } finally {
      if (performance.now() >= this.#options.endsAtMs)
        for (const fault of faults) this.#acceptUnrepeated(fault, () => 'deadline');
    }
  }

  async *#runFault(fault: AppFaultName): Trials<void> {
    const { only } = this.#options;
    if (only === undefined) yield* this.#followUp(fault, yield* this.#runPlanned(fault));
    else {
      const plans: TrialPlan[] = [];
      for (const id of new Set(only.split(','))) {
        if (id.startsWith(`${fault}:`)) plans.push(await this.#findPlan(fault, id));
      }
      yield* this.#runEach(`${fault} trial`, plans);
    }
    await this.#confirm(fault);
  }

  #runPlanned(fault: AppFaultName): Trials {
    const { maxPoints, shard } = this.#options;
    const planned = planTrials([fault], this.#baseline);
    const specs = limitByRank(planned, maxPoints, ({ point }) => priority(point));
    this.#noteLimit(specs.length, planned.length, `${fault} point`, '--max-points');
    const isStable = ({ point }: TrialPlan): boolean =>
      this.#baseline.stable.some((one) => isSamePoint(one, point));
    this.expected.push(...specs.filter(isStable).map(trialId));
    const own = specs.filter((spec) => isInShard(spec, shard));
    return this.#runEach(`${fault} point`, this.#inOrder(own));
  }

  /** With `--fail-fast`, the most promising first. Two instances before one write is the classic race. */
  #inOrder(plans: readonly TrialPlan[]): readonly TrialPlan[] {
    const rank = ({ point, pair = point }: TrialPlan): number =>
      priority(point) + priority(pair) + (pair.id === point.id ? 0 : 1);
    return this.#options.failFast ? plans.toSorted((a, b) => rank(a) - rank(b)) : plans;
  }

  async *#followUp(fault: AppFaultName, singles: readonly FinishedTrial[]): Trials<void> {
    const finished = [...singles];
    const seen = new Set<string>();
    if (['pause', 'lose-primary'].includes(fault)) this.#noteUnreached(fault, singles);
    for (;;) {
      const plans = (strategies[fault].followUps?.(finished, this.#baseline) ?? []).filter(
        (plan) => !seen.has(trialId(plan)),
      );
      if (plans.length === 0) return;
      for (const plan of plans) seen.add(trialId(plan));
      const arePairs = plans.some(({ pair }) => pair !== undefined);
      const noun = `${fault} ${arePairs ? 'pair' : 'follow-up'}`;
      const chosen = limitByRank(
        plans,
        arePairs ? this.#options.maxPairs : Infinity,
        ({ point, pair = point }) => priority(point) + priority(pair),
      );
      const ran = yield* this.#runEach(noun, arePairs ? this.#inOrder(chosen) : chosen);
      finished.push(...ran);
      if (ran.length < chosen.length) return;
      this.#noteLimit(chosen.length, plans.length, noun, '--max-pairs');
    }
  }

  async *#runEach(noun: string, plans: readonly TrialPlan[]): Trials {
    const results: FinishedTrial[] = [];
    for (const [index, plan] of plans.entries()) {
      const reason = this.#reasonToStop();
      if (reason !== undefined) {
        this.notCovered.push(`${amount(plans.length - index, noun)} not run (${reason}).`);
        break;
      }
      const heldAt = plan.pair === undefined ? '' : `; then held before ${pointText(plan.pair)}`;
      this.#context.onProgress(`${noun} ${index + 1}/${plans.length}: ${placeText(plan)}${heldAt}`);
      const result = await this.#runOne(plan).catch((error: unknown) => {
        this.notCovered.push(
          `${amount(plans.length - index, noun)} not run (the test ended early).`,
        );
        throw error;
      });
      results.push(result);
      this.trials.push(result.report);
      if (this.#options.failFast) await this.#confirm(plan.fault);
      yield;
    }
    return results;
  }

  /** A trial that tested nothing because of its timing gets a second attempt. */
  async #runOne(plan: TrialPlan): Promise<FinishedTrial> {
    const result = await this.#runTrial(plan);
    const { id, outcome, note } = result.report;
    // A program may give up while it is on standby.
    const missed = plan.standby === true && ['inconclusive', 'not-reached'].includes(outcome);
    if (!missed && result.outcome.invalid !== 'disturbed') return result;
    const change = missed ? 'with B started after the expiry' : `because ${note ?? ''}`;
    this.#context.onProgress(`repeating ${id}, ${change}`);
    return this.#runTrial({ ...plan, standby: false });
  }

  #runTrial(plan: TrialPlan, naturalExpiry = this.#options.naturalExpiry): Promise<FinishedTrial> {
    const { environment, file } = this.#context;
    const isReported = this.trials.some(({ violations }) =>
      violations.some(({ cause }) => cause?.code === 'lease-too-long'),
    );
    const leftMs = this.#options.endsAtMs - performance.now();
    const options = {
      naturalExpiry,
      maxLeaseMs: isReported ? undefined : file.lock.maxLease,
      takeovers: this.#takeovers,
      checksBeforeResume: whyNotRepeat(this.#baseline.profile.leaseMs, leftMs) !== undefined,
    };
    const run = (servers: AppEnvironment): Promise<FinishedTrial> =>
      runTrial({ ...this.#context, environment: servers }, this.#baseline, plan, options);
    // The primary does not survive its trial.
    return plan.fault === 'lose-primary' ? environment.withNewLockService(run) : run(environment);
  }

  #reasonToStop(): string | undefined {
    if (this.trials.filter(({ problem }) => problem?.code === 'timeout').length >= maxTimeouts)
      return `${maxTimeouts} trials timed out`;
    const hasFailed = failures([...this.trials, ...this.confirmations]).length > 0;
    return this.#options.failFast && hasFailed ? '--fail-fast' : undefined;
  }

  async #findPlan(fault: AppFaultName, id: string): Promise<TrialPlan> {
    const { points, setupPoints, anyPoints } = this.#baseline;
    const unknown = new Inconclusive(
      'unknown-trial',
      `no trial of this program has the ID ${id}`,
      "A trial ID changes when the program's request changes. List the current IDs with --list.",
    );
    const underLock = [...setupPoints, ...points];
    const plan = [this.#baseline, { ...this.#baseline, points: underLock }]
      .flatMap((program) => planTrials([fault], program))
      .find((one) => trialId(one) === plannedId(id));
    if (plan === undefined) throw unknown;
    if (trialId(plan) === id) return plan;
    if (fault === 'overlap' && !id.includes('+') && plan.variant === undefined)
      return { ...plan, variant: 'gives-up' };
    if (strategies[fault].followUps === undefined || plan.variant !== undefined) throw unknown;
    const isPair = (pair: PausePoint): boolean => trialId({ ...plan, pair }) === id;
    // The instance that runs second may send requests that no baseline sends.
    const pair =
      (plan.point.anywhere === true ? anyPoints : underLock).find(isPair) ??
      (await this.#runTrial(plan)).outcome.pairs?.find(isPair);
    if (pair === undefined) throw unknown;
    return { ...plan, pair };
  }

  async #confirm(fault: AppFaultName): Promise<void> {
    const { leaseMs } = this.#baseline.profile;
    const obstacle = ({ tookMs }: TrialReport): Unrepeated | undefined =>
      whyNotRepeat(leaseMs, this.#options.endsAtMs - performance.now() - tookMs);
    const own = (): readonly TrialReport[] =>
      [...this.trials, ...this.confirmations].filter((trial) => trial.fault === fault);
    for (const invariant of unconfirmedInvariants(own())) {
      for (const trial of confirmationCandidates(own(), invariant)) {
        const { id, point, timing, variant, pair } = trial;
        if (!unconfirmedInvariants(own()).includes(invariant)) break;
        if (obstacle(trial) || this.confirmations.some((done) => done.id === id)) continue;
        this.#context.onProgress(
          `confirming ${invariant}: waiting for the ${formatDuration(leaseMs ?? 0)} lease to expire`,
        );
        const { report } = await this.#runTrial({ fault, point, timing, variant, pair }, true);
        this.confirmations.push(report);
      }
    }
    this.#acceptUnrepeated(fault, obstacle);
  }

  /** Marks the violations that must stand on their shortened lease. */
  #acceptUnrepeated(
    fault: AppFaultName,
    obstacle: (trial: TrialReport) => Unrepeated | undefined,
  ): void {
    for (const [index, trial] of this.trials.entries()) {
      if (trial.fault !== fault || trial.expiry !== 'shortened' || trial.violations.length === 0)
        continue;
      if (this.confirmations.some(({ id }) => id === trial.id)) continue;
      this.trials[index] = { ...trial, unrepeated: trial.unrepeated ?? obstacle(trial) };
    }
  }

  #noteLimit(kept: number, total: number, noun: string, flag: string): void {
    if (kept < total)
      this.notCovered.push(
        `${total - kept} of ${amount(total, noun)} not run. Raise ${flag} to include them.`,
      );
  }

  #noteUnreached(fault: AppFaultName, singles: readonly FinishedTrial[]): void {
    const unreached = singles
      .filter(({ report }) => report.takeover && report.timing === undefined)
      .flatMap(({ outcome: { pairs = [] } }) =>
        this.#baseline.points.filter((point) => !pairs.some((one) => isSamePoint(one, point))),
      );
    if (unreached.length > 0)
      this.notCovered.push(
        `${amount(unreached.length, `${fault} pair`)} not reached: instance B did not send the expected request, or was blocked.`,
      );
  }
}
