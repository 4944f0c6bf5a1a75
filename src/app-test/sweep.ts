/** Runs the trials of a test, one at a time: for each fault, its points, pairs and confirmations. */
import { amount } from '../domain/amount.ts';
import {
  placeText,
  pointText,
  trialId,
  type PausePoint,
  type TrialReport,
  type TrialSpec,
} from '../domain/run/app-report.ts';
import type { AppFaultName } from '../domain/run/app-faults.ts';
import { formatDuration } from '../domain/duration.ts';
import type { Baseline } from './baseline.ts';
import type { TestContext } from './context.ts';
import type { AppEnvironment } from './environment.ts';
import { appFaults } from './faults/registry.ts';
import { Inconclusive } from './inconclusive.ts';
import { limitByRank, priority } from './points.ts';
import { Trial, type TrialPlan, type TrialResult } from './trial.ts';
import type { Shard } from '../domain/run/shard.ts';
import { isInShard } from '../chaos/shards/shard-share.ts';

export interface SweepOptions {
  readonly faults: readonly AppFaultName[];
  /** Trial IDs, separated by commas. */
  readonly only: string | undefined;
  readonly shard: Shard | undefined;
  readonly naturalExpiry: boolean;
  readonly failFast: boolean;
  readonly maxPoints: number;
  readonly maxPairs: number;
}

/** Each attempt waits for a whole lease. */
const maxConfirmationsPerInvariant = 4;
/** The same problem is likely to recur, and each timeout is expensive. */
const maxTimeouts = 3;

/** A longer wait could trigger B's connection timeouts. */
const maxStandbyMs = 500;

/** Most of a trial is the start-up of two processes, which can overlap if B need not wait long. */
function allowsStandby({ expiry, events }: TrialReport): boolean {
  const [acquired, expired] = ['acquire', 'expire'].map((wanted) =>
    events.find(({ kind }) => kind === wanted),
  );
  return (
    expiry === 'shortened' && (expired?.atMs ?? Infinity) - (acquired?.atMs ?? 0) < maxStandbyMs
  );
}

export function violates({ violations }: TrialReport, invariant: string): boolean {
  return violations.some((violation) => violation.invariant === invariant);
}

export function violatedInvariants(trials: readonly TrialReport[]): readonly string[] {
  return [
    ...new Set(trials.flatMap(({ violations }) => violations.map(({ invariant }) => invariant))),
  ];
}

/** The trials of these faults, without pairs, which depend on what B does. */
export function planTrials(
  faults: readonly AppFaultName[],
  baseline: Baseline,
): readonly TrialSpec[] {
  return faults.flatMap((fault) =>
    appFaults[fault].plan(baseline).map((place) => ({ fault, ...place })),
  );
}

/** Its results stay available if `run` is interrupted. */
export class Sweep {
  readonly trials: TrialReport[] = [];
  readonly confirmations: TrialReport[] = [];
  readonly notCovered: string[] = [];
  /** IDs of the selected trials, of any shard, whose points do not depend on timing. */
  readonly expected: string[] = [];
  readonly #context: TestContext;
  readonly #baseline: Baseline;
  readonly #options: SweepOptions;

  constructor(context: TestContext, baseline: Baseline, options: SweepOptions) {
    this.#context = context;
    this.#baseline = baseline;
    this.#options = options;
  }

  async run(): Promise<void> {
    const { only, faults } = this.#options;
    if (only !== undefined) this.notCovered.push(`--only restricted the test to ${only}.`);
    for (const fault of faults) {
      if (only === undefined) await this.#runAll(fault);
      else {
        const plans: TrialPlan[] = [];
        for (const id of new Set(only.split(','))) {
          if (id.startsWith(`${fault}:`)) plans.push(await this.#findPlan(fault, id));
        }
        await this.#runEach(`${fault} trial`, plans);
      }
      await this.#confirm(fault);
    }
  }

  async #runAll(fault: AppFaultName): Promise<void> {
    const { naturalExpiry, maxPoints, maxPairs } = this.#options;
    const planned = planTrials([fault], this.#baseline);
    const specs = limitByRank(planned, maxPoints, ({ point }) => priority(point));
    this.#noteLimit(specs.length, planned.length, `${fault} point`, '--max-points');
    this.expected.push(
      ...specs.filter(({ point }) => this.#baseline.stable.has(point.id)).map(trialId),
    );
    const singles = await this.#runEach(
      `${fault} point`,
      specs
        .filter((spec) => isInShard(spec, this.#options.shard))
        .map((spec) => ({ ...spec, naturalExpiry })),
    );
    if (!appFaults[fault].pairs) return;
    const { selectPairs } = appFaults[fault];
    const pairs = singles
      .filter(({ report }) => report.outcome !== 'inconclusive')
      .flatMap(({ report, pointsOfB }) =>
        (selectPairs?.(report.point, pointsOfB) ?? pointsOfB).map((pair) => ({
          fault,
          point: report.point,
          timing: report.timing,
          pair,
          naturalExpiry,
          standby: allowsStandby(report),
        })),
      );
    const chosen = limitByRank(
      pairs,
      maxPairs,
      ({ point, pair }) => priority(point) + priority(pair),
    );
    if (selectPairs === undefined)
      this.#noteUnreached(
        `${fault} pair`,
        singles,
        specs.map(({ point }) => point),
      );
    const ran = await this.#runEach(`${fault} pair`, chosen);
    if (ran.length === chosen.length)
      this.#noteLimit(chosen.length, pairs.length, `${fault} pair`, '--max-pairs');
  }

  async #runEach(noun: string, plans: readonly TrialPlan[]): Promise<readonly TrialResult[]> {
    const results: TrialResult[] = [];
    for (const [index, plan] of plans.entries()) {
      const reason = await this.#reasonToStop(plan.fault);
      if (reason !== undefined) {
        this.notCovered.push(`${amount(plans.length - index, noun)} not run (${reason}).`);
        break;
      }
      const heldAt = plan.pair === undefined ? '' : `; B held before ${pointText(plan.pair)}`;
      this.#context.onProgress(`${noun} ${index + 1}/${plans.length}: ${placeText(plan)}${heldAt}`);
      const result = await this.#runOne(plan).catch((error: unknown) => {
        this.notCovered.push(
          `${amount(plans.length - index, noun)} not run (the test ended early).`,
        );
        throw error;
      });
      results.push(result);
      this.trials.push(result.report);
    }
    return results;
  }

  /** A program may give up while it is on standby. Then the trial is run in the normal order. */
  async #runOne(plan: TrialPlan): Promise<TrialResult> {
    const result = await this.#runTrial(plan);
    const missed = ['inconclusive', 'not-reached'].includes(result.report.outcome);
    if (plan.standby !== true || !missed) return result;
    this.#context.onProgress(`repeating ${result.report.id}, with B started after the expiry`);
    return this.#runTrial({ ...plan, standby: false });
  }

  #runTrial(plan: TrialPlan): Promise<TrialResult> {
    const { inject, destroysServers } = appFaults[plan.fault];
    const run = (environment: AppEnvironment): Promise<TrialResult> =>
      new Trial({ ...this.#context, environment }, this.#baseline, plan).run(inject);
    const { environment } = this.#context;
    return destroysServers === true ? environment.withNewLockService(run) : run(environment);
  }

  async #reasonToStop(fault: AppFaultName): Promise<string | undefined> {
    if (this.trials.filter(({ problem }) => problem?.code === 'timeout').length >= maxTimeouts)
      return `${maxTimeouts} trials timed out`;
    if (!this.#options.failFast) return undefined;
    await this.#confirm(fault);
    return this.#confirmed().length > 0 ? '--fail-fast' : undefined;
  }

  async #findPlan(fault: AppFaultName, id: string): Promise<TrialPlan> {
    const { naturalExpiry } = this.#options;
    const { points } = this.#baseline;
    const unknown = new Inconclusive(
      'unknown-trial',
      `no trial of this program has the ID ${id}`,
      "A trial ID changes when the program's request changes. List the current IDs with --list.",
    );
    const spec = planTrials([fault], this.#baseline).find(
      (one) => trialId(one) === id.split('+')[0],
    );
    if (spec === undefined) throw unknown;
    const plan = { ...spec, naturalExpiry };
    if (trialId(plan) === id) return plan;
    if (!appFaults[fault].pairs) throw unknown;
    const isPair = (pair: PausePoint): boolean => trialId({ ...plan, pair }) === id;
    // After a takeover, B may send requests that no baseline sends.
    const pair = points.find(isPair) ?? (await this.#runTrial(plan)).pointsOfB.find(isPair);
    if (pair === undefined) throw unknown;
    return { ...plan, pair };
  }

  /** A shortened lease does not advance A's clock, so it can defeat a correct deadline check. */
  async #confirm(fault: AppFaultName): Promise<void> {
    const lease = formatDuration(this.#baseline.profile.leaseMs ?? 0);
    for (const invariant of violatedInvariants(this.trials)) {
      for (const { id, point, timing, pair } of this.#candidates(fault, invariant)) {
        if (this.#confirmed().some((trial) => trial.fault === fault && violates(trial, invariant)))
          break;
        if (this.confirmations.some((done) => done.id === id)) continue;
        this.#context.onProgress(
          `confirming ${invariant}: waiting for the ${lease} lease to expire`,
        );
        const { report } = await this.#runTrial({
          fault,
          point,
          timing,
          pair,
          naturalExpiry: true,
        });
        this.confirmations.push(report);
      }
    }
  }

  /** One trial per point before a second. Later points first: fewer checks can follow them. */
  #candidates(fault: AppFaultName, invariant: string): readonly TrialReport[] {
    const violating = this.trials.filter(
      (trial) => trial.fault === fault && violates(trial, invariant),
    );
    const rank = (trial: TrialReport): number =>
      100 * violating.filter(({ point }) => point.id === trial.point.id).indexOf(trial) +
      (trial.pair === undefined ? 0 : 10) +
      priority(trial.point);
    return violating
      .toReversed()
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, maxConfirmationsPerInvariant);
  }

  /** The trials whose violations need no further confirmation. */
  #confirmed(): readonly TrialReport[] {
    return [...this.trials, ...this.confirmations].filter(
      ({ expiry, outcome }) => expiry !== 'shortened' && outcome === 'violated',
    );
  }

  #noteLimit(kept: number, total: number, noun: string, flag: string): void {
    if (kept < total)
      this.notCovered.push(
        `${total - kept} of ${amount(total, noun)} not run. Raise ${flag} to include them.`,
      );
  }

  #noteUnreached(
    noun: string,
    singles: readonly TrialResult[],
    points: readonly PausePoint[],
  ): void {
    const unreached = singles
      .filter(({ report }) => report.takeover)
      .flatMap(({ pointsOfB }) =>
        points.filter(({ id }) => !pointsOfB.some((reached) => reached.id === id)),
      );
    if (unreached.length > 0)
      this.notCovered.push(
        `${amount(unreached.length, noun)} not reached: instance B did not send the expected request, or was blocked.`,
      );
  }
}
