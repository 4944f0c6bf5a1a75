/** Hands out the trials of one batch, most promising first, without those that equal a trial which ran. */
import { limitByRank, priority } from '../strategies/points.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { Interleaving } from '../traffic/interleaving.ts';
import { signatureOf } from '../traffic/trace.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';

/**
 * After these, pairs run in the order of their points. A witness can move a read only into a
 * prefix, so the earliest of several equivalent pairs stands for the most.
 */
const rankedPairs = 10;

/** A rough count: most distinct schedules are a choice of two distinct points. */
export function distinctPairs(points: number): number {
  return (points * (points - 1)) / 2;
}

export class DistinctTrials {
  /** Those that are equivalent to one that ran. */
  readonly skipped: TrialSpec[] = [];
  /** In the order in which they were planned. It includes those that are running. */
  pending: readonly TrialSpec[];
  /** How many the limit has left out. */
  excluded = 0;
  readonly #plans: readonly TrialSpec[];
  readonly #skips: boolean;
  readonly #started = new Set<TrialSpec>();
  readonly #results = new Map<TrialSpec, FinishedTrial>();
  /** Each plan that waits for the result of another, and that other plan. */
  readonly #standIns = new Map<TrialSpec, TrialSpec>();
  #maxPlans = Infinity;
  /** The single trials, by their point. */
  readonly #witnesses = new Map<string, Interleaving>();

  /** @param earlier the finished trials of this fault */
  constructor(plans: readonly TrialSpec[], earlier: readonly FinishedTrial[], skips = true) {
    this.pending = this.#plans = plans;
    this.#skips = skips;
    for (const { report, interleaving } of earlier)
      if (interleaving && !report.pair) this.#witnesses.set(report.point.id, interleaving);
    for (const trial of earlier) this.#skipEquivalents(trial);
  }

  /** In the order in which they were planned. */
  get finished(): readonly FinishedTrial[] {
    return this.#plans.flatMap((plan) => this.#results.get(plan) ?? []);
  }

  /** How many have neither run nor been shown to equal one that has. */
  get untested(): number {
    return this.#plans.length - this.#results.size - this.skipped.length;
  }

  /** About how many of the pending trials will run. */
  get estimate(): number {
    const points = this.#witnesses.size;
    const left = Math.max(distinctPairs(points) - this.#results.size, points);
    return points === 0 ? this.pending.length : Math.min(this.pending.length, left);
  }

  /** Sets aside each plan whose stand-in is pending. It runs only if the stand-in yields no verdict. */
  defer(standInFor: (plan: TrialSpec) => TrialSpec | undefined): void {
    const byId = new Map(this.pending.map((plan) => [trialId(plan), plan]));
    for (const plan of this.pending) {
      const wanted = standInFor(plan);
      const standIn = wanted && byId.get(trialId(wanted));
      if (standIn !== undefined) this.#standIns.set(plan, standIn);
    }
    this.pending = this.pending.filter((plan) => !this.#standIns.has(plan));
  }

  /** @param hasRun those are left out last */
  limit(maxPlans: number, hasRun: (plan: TrialSpec) => boolean = () => false): void {
    const all = this.pending;
    this.#maxPlans = maxPlans;
    this.pending = limitByRank(all, maxPlans, (plan) =>
      hasRun(plan) ? -1 : priority(plan.point) + priority(plan.pair ?? plan.point),
    );
    const orphans = [...this.#standIns.values()].filter((one) => !this.pending.includes(one));
    this.excluded = all.length - this.pending.length + orphans.length;
  }

  /** @param isSaved those come first, because they cost nothing and may stand for others */
  next(
    rankOf: (plan: TrialSpec) => number,
    isSaved: (plan: TrialSpec) => boolean = () => false,
  ): TrialSpec | undefined {
    const waiting = this.pending.filter((plan) => !this.#started.has(plan));
    const next = waiting.find(isSaved) ?? this.#mostPromising(waiting, rankOf);
    if (next !== undefined) this.#started.add(next);
    return next;
  }

  #mostPromising(
    plans: readonly TrialSpec[],
    rankOf: (plan: TrialSpec) => number,
  ): TrialSpec | undefined {
    const isRanked = this.#witnesses.size === 0 || this.#started.size < rankedPairs;
    let best: TrialSpec | undefined;
    for (const plan of plans)
      if (best === undefined || (isRanked && rankOf(plan) < rankOf(best))) best = plan;
    return best;
  }

  finish(plan: TrialSpec, trial: FinishedTrial): void {
    // No later batch needs the schedule of a pair.
    this.#results.set(plan, plan.pair ? { ...trial, interleaving: undefined } : trial);
    this.pending = this.pending.filter((one) => one !== plan);
    this.#settleDeferred(plan, trial);
    this.#settleUnreachable(trial);
    this.#skipEquivalents(trial);
  }

  #settleDeferred(finished: TrialSpec, { report: { outcome } }: FinishedTrial): void {
    for (const [plan, standIn] of this.#standIns) {
      if (standIn !== finished) continue;
      if (outcome === 'passed' || outcome === 'violated') this.skipped.push(plan);
      else if (this.#results.size + this.pending.length >= this.#maxPlans) this.excluded += 1;
      else this.pending = [...this.pending, plan];
    }
  }

  /** Each of them would hold nothing, and so repeat that trial. It gets the same result without running. */
  #settleUnreachable(trial: FinishedTrial): void {
    const { reachable } = trial.outcome;
    if (reachable === undefined || trial.report.outcome !== 'not-reached' || !this.#skips) return;
    for (const plan of this.pending) {
      const { point, pair, variant } = plan;
      const mayDiffer = (pair ?? variant) !== undefined || reachable.includes(signatureOf(point));
      if (mayDiffer || this.#started.has(plan)) continue;
      const report = { ...trial.report, id: trialId(plan), point, tookMs: 0 };
      this.#results.set(plan, { ...trial, report });
    }
    this.pending = this.pending.filter((plan) => !this.#results.has(plan));
  }

  #skipEquivalents(trial: FinishedTrial): void {
    const { report, outcome, interleaving } = trial;
    if (interleaving === undefined || !this.#skips) return;
    // A single trial also stands for the pairs and the follow-ups of those that it replaces.
    const replacesSingles =
      !report.pair && report.point.begins !== true && outcome.busy !== 'waited';
    const tests = new Map<string, (pair?: string) => boolean>();
    const isEquivalent = ({ point: { id }, pair, variant, delayMs }: TrialSpec): boolean => {
      if ((variant ?? delayMs) !== undefined) return false;
      if (pair === undefined) return replacesSingles && interleaving.coverageAt(id)();
      const covers = tests.get(id) ?? interleaving.coverageAt(id, this.#witnesses.get(id));
      tests.set(id, covers);
      return covers(pair.id);
    };
    const pending: TrialSpec[] = [];
    for (const plan of this.pending)
      (!this.#started.has(plan) && isEquivalent(plan) ? this.skipped : pending).push(plan);
    this.pending = pending;
  }
}
