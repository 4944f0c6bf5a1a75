/** Predicts how many trials will remain once the equivalent ones are skipped. It decides nothing. */
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { Interleaving } from '../traffic/interleaving.ts';

/** What a single trial says about the schedules that hold A at or near its point. */
interface Model {
  readonly interleaving: Interleaving;
  readonly pairs: readonly PausePoint[];
}

export class TrialForecast {
  /** By point. */
  readonly #models = new Map<string, Model>();
  readonly #classes = new Map<TrialSpec, string | TrialSpec>();
  /** The classes of the pairs at each point, by the model that was used. */
  readonly #pairClasses = new Map<string, readonly [Model, ReadonlyMap<string, string>]>();

  add({ report, outcome, interleaving }: FinishedTrial): void {
    if (interleaving !== undefined && report.pair === undefined)
      this.#models.set(report.point.id, { interleaving, pairs: outcome.pairs ?? [] });
  }

  count(plans: readonly TrialSpec[]): number {
    return new Set(plans.map((plan) => this.#classOf(plan))).size;
  }

  /**
   * The pairs to which these single trials lead. One that has not run is taken to go as the next that has.
   * @returns undefined if no trial has shown its schedule
   */
  countPairs(singles: readonly TrialSpec[]): number | undefined {
    const points = singles.flatMap(({ point, variant }) => (variant ? [] : point.id));
    let model = points.flatMap((id) => this.#models.get(id) ?? []).at(-1);
    const classes = new Set<string>();
    for (const id of points.toReversed()) {
      model = this.#models.get(id) ?? model;
      for (const one of this.#pairsAt(id, model).values()) classes.add(one);
    }
    return model && classes.size;
  }

  #classOf(plan: TrialSpec): string | TrialSpec {
    const { point, pair, variant } = plan;
    const [first] = this.#models.values();
    if (first === undefined || variant !== undefined) return plan;
    if (pair !== undefined)
      return this.#pairsAt(point.id, this.#models.get(point.id)).get(pair.id) ?? plan;
    const own = this.#classes.get(plan) ?? first.interleaving.classesAt(point.id, true)() ?? plan;
    this.#classes.set(plan, own);
    return own;
  }

  #pairsAt(point: string, model: Model | undefined): ReadonlyMap<string, string> {
    const [used, known = new Map<string, string>()] = this.#pairClasses.get(point) ?? [];
    if (model === undefined || model === used) return known;
    const classOf = model.interleaving.classesAt(point, false);
    const classes = new Map(model.pairs.map(({ id }) => [id, classOf(id) ?? id]));
    this.#pairClasses.set(point, [model, classes]);
    return classes;
  }
}
