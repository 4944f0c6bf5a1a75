/** Runs the trials of a test, one at a time: each point, then the pairs, then the confirmations. */
import { amount } from '../../domain/amount.ts';
import {
  pointText,
  trialId,
  type PausePoint,
  type TrialReport,
} from '../../domain/run/app-report.ts';
import { formatDuration } from '../../domain/duration.ts';
import type { Baseline } from './baseline.ts';
import type { TestContext } from './context.ts';
import { Inconclusive } from './inconclusive.ts';
import { limitByRank, priority } from './points.ts';
import { runTrial, type TrialPlan, type TrialResult } from './trial.ts';

export interface SweepOptions {
  readonly only: string | undefined;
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

/** Its results stay available if `run` is interrupted. */
export class Sweep {
  readonly trials: TrialReport[] = [];
  readonly confirmations: TrialReport[] = [];
  readonly notCovered: string[] = [];
  readonly #context: TestContext;
  readonly #baseline: Baseline;
  readonly #options: SweepOptions;

  constructor(context: TestContext, baseline: Baseline, options: SweepOptions) {
    this.#context = context;
    this.#baseline = baseline;
    this.#options = options;
  }

  async run(): Promise<void> {
    const { only } = this.#options;
    if (only === undefined) await this.#runAll();
    else {
      this.notCovered.push(`Only the trial ${only} was run (--only).`);
      await this.#runEach('trial', [await this.#findPlan(only)]);
    }
    await this.#confirm();
  }

  async #runAll(): Promise<void> {
    const { naturalExpiry, maxPoints, maxPairs } = this.#options;
    const points = limitByRank(this.#baseline.points, maxPoints, priority);
    this.#noteLimit(points.length, this.#baseline.points.length, 'pause point', '--max-points');
    const singles = await this.#runEach(
      'point',
      points.map((point) => ({ point, naturalExpiry })),
    );
    const pairs = singles
      .filter(({ report }) => report.outcome !== 'inconclusive')
      .flatMap(({ report, pointsOfB }) =>
        pointsOfB.map((pair) => ({
          point: report.point,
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
    this.#noteUnreached(singles, points);
    const ran = await this.#runEach('pair', chosen);
    if (ran.length === chosen.length)
      this.#noteLimit(chosen.length, pairs.length, 'pair', '--max-pairs');
  }

  async #runEach(noun: string, plans: readonly TrialPlan[]): Promise<readonly TrialResult[]> {
    const results: TrialResult[] = [];
    for (const [index, plan] of plans.entries()) {
      const reason = await this.#reasonToStop();
      if (reason !== undefined) {
        this.notCovered.push(`${amount(plans.length - index, noun)} not run (${reason}).`);
        break;
      }
      const heldAt = plan.pair === undefined ? '' : `; B held before ${pointText(plan.pair)}`;
      this.#context.onProgress(
        `${noun} ${index + 1}/${plans.length}: ${pointText(plan.point)}${heldAt}`,
      );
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
    const result = await runTrial(this.#context, this.#baseline, plan);
    const missed = ['inconclusive', 'not-reached'].includes(result.report.outcome);
    if (plan.standby !== true || !missed) return result;
    this.#context.onProgress(`repeating ${result.report.id}, with B started after the expiry`);
    return runTrial(this.#context, this.#baseline, { ...plan, standby: false });
  }

  async #reasonToStop(): Promise<string | undefined> {
    if (this.trials.filter(({ problem }) => problem?.code === 'timeout').length >= maxTimeouts)
      return `${maxTimeouts} trials timed out`;
    if (!this.#options.failFast) return undefined;
    await this.#confirm();
    return violatedInvariants(this.trials).some((name) => this.#isConfirmed(name))
      ? '--fail-fast'
      : undefined;
  }

  async #findPlan(id: string): Promise<TrialPlan> {
    const { naturalExpiry } = this.#options;
    const { points } = this.#baseline;
    const unknown = new Inconclusive(
      'unknown-trial',
      `the program has no trial ${id}`,
      'An ID changes with its request. List the current IDs with --list.',
    );
    const point = points.find((one) => trialId(one) === id.split('+')[0]);
    if (point === undefined) throw unknown;
    if (trialId(point) === id) return { point, naturalExpiry };
    const isPair = (one: PausePoint): boolean => trialId(point, one) === id;
    // After a takeover, B may send requests that no baseline sends.
    const pair =
      points.find(isPair) ??
      (await runTrial(this.#context, this.#baseline, { point, naturalExpiry })).pointsOfB.find(
        isPair,
      );
    if (pair === undefined) throw unknown;
    return { point, pair, naturalExpiry };
  }

  /** A shortened lease does not advance A's clock, so it can defeat a correct deadline check. */
  async #confirm(): Promise<void> {
    const lease = formatDuration(this.#baseline.profile.leaseMs ?? 0);
    for (const invariant of violatedInvariants(this.trials)) {
      for (const { id, point, pair } of this.#candidates(invariant)) {
        if (this.#isConfirmed(invariant)) break;
        if (this.confirmations.some((done) => done.id === id)) continue;
        this.#context.onProgress(
          `confirming ${invariant}: waiting for the ${lease} lease to expire`,
        );
        const { report } = await runTrial(this.#context, this.#baseline, {
          point,
          pair,
          naturalExpiry: true,
        });
        this.confirmations.push(report);
      }
    }
  }

  /** One trial per point before a second. Later points first: fewer checks can follow them. */
  #candidates(invariant: string): readonly TrialReport[] {
    const violating = this.trials.filter((trial) => violates(trial, invariant));
    const rank = (trial: TrialReport): number =>
      100 * violating.filter(({ point }) => point.id === trial.point.id).indexOf(trial) +
      (trial.pair === undefined ? 0 : 10) +
      priority(trial.point);
    return violating
      .toReversed()
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, maxConfirmationsPerInvariant);
  }

  #isConfirmed(invariant: string): boolean {
    return [...this.trials, ...this.confirmations].some(
      (trial) => trial.expiry !== 'shortened' && violates(trial, invariant),
    );
  }

  #noteLimit(kept: number, total: number, noun: string, flag: string): void {
    if (kept < total)
      this.notCovered.push(
        `${total - kept} of ${amount(total, noun)} not run. Raise ${flag} to include them.`,
      );
  }

  #noteUnreached(singles: readonly TrialResult[], points: readonly PausePoint[]): void {
    const unreached = singles
      .filter(({ report }) => report.takeover)
      .flatMap(({ pointsOfB }) =>
        points.filter(({ id }) => !pointsOfB.some((reached) => reached.id === id)),
      );
    if (unreached.length > 0)
      this.notCovered.push(
        `${amount(unreached.length, 'pair')} not reached: B took another path or was blocked.`,
      );
  }
}
