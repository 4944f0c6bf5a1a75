/** Searches for one renaming of the generated values under which every pattern has a row of its own. */
import type { EncodedRow } from '../record/result.ts';
import { tokenAt, type RowPattern, type Term } from './patterns.ts';

export interface Goal {
  readonly pattern: RowPattern;
  /** Equal for goals that compete for the same rows. */
  readonly candidates: readonly EncodedRow[];
  /** Whether a row has its constants and times. */
  readonly fits: (row: EncodedRow) => boolean;
}

/** `undecided`: the search was too long. Otherwise, the goals that cannot be met together. */
export type Unmet = readonly Goal[] | 'undecided';

const maxSteps = 2_000_000;

export function unmetGoals(goals: readonly Goal[]): Unmet {
  const links = linksOf(goals);
  const components = componentsOf(goals, links);
  const whole = new Search(components.flat(), links).run();
  if (whole === true) return [];
  const failed = components.find((one) => new Search(one, links).run() === false);
  if (failed !== undefined) return failed;
  if (whole === undefined) return 'undecided';
  const linked = goals.filter((goal) => links.get(goal)?.length);
  return linked.length > 0 ? linked : goals;
}

/** The terms that constrain the renaming. A value that is only repeated in one slot may be a thread's ID. */
function linksOf(goals: readonly Goal[]): ReadonlyMap<Goal, readonly Term[]> {
  const slots = new Map<string | undefined, string[]>();
  for (const { variable, slot } of goals.flatMap(({ pattern }) => pattern.terms))
    slots
      .set(variable, slots.get(variable) ?? [])
      .get(variable)
      ?.push(slot);
  const linking = new Set(
    [...slots].flatMap(([variable, all]) =>
      all.length === 1 || new Set(all).size > 1 ? (variable ?? []) : [],
    ),
  );
  return new Map(
    goals.map((goal) => [
      goal,
      goal.pattern.terms.filter(({ variable = '' }) => linking.has(variable)),
    ]),
  );
}

/** Groups the goals that share variables, each after one that binds a variable of it. */
function componentsOf(
  goals: readonly Goal[],
  links: ReadonlyMap<Goal, readonly Term[]>,
): readonly (readonly Goal[])[] {
  const sorted = goals.toSorted((a, b) => a.candidates.length - b.candidates.length);
  const users = new Map<string | undefined, Goal[]>();
  for (const goal of sorted) {
    for (const { variable } of links.get(goal) ?? [])
      users
        .set(variable, users.get(variable) ?? [])
        .get(variable)
        ?.push(goal);
  }
  const seen = new Set<Goal>();
  return sorted.flatMap((first) => {
    if (seen.has(first)) return [];
    const component = new Set([first]);
    for (const goal of component) {
      seen.add(goal);
      for (const { variable } of links.get(goal) ?? []) {
        for (const other of users.get(variable) ?? []) component.add(other);
        users.delete(variable);
      }
    }
    return [[...component]];
  });
}

/** Backtracks without recursion, because a batch may have thousands of rows. */
class Search {
  readonly #goals: readonly Goal[];
  readonly #links: ReadonlyMap<Goal, readonly Term[]>;
  readonly #used = new Set<EncodedRow>();
  /** The value of each variable, and the variable of each value in a slot. */
  readonly #bindings = new Map<string, string>();
  #steps = 0;

  constructor(goals: readonly Goal[], links: ReadonlyMap<Goal, readonly Term[]>) {
    this.#goals = goals;
    this.#links = links;
  }

  /** @returns undefined if it gave up */
  run(): boolean | undefined {
    const stack: Iterator<undefined>[] = [];
    for (let depth = 0; depth >= 0;) {
      const goal = this.#goals[depth];
      if (goal === undefined) return true;
      if (this.#steps > maxSteps) return undefined;
      const choices = (stack[depth] ??= this.#choices(goal));
      if (choices.next().done === true) stack.length = depth--;
      else depth += 1;
    }
    return false;
  }

  /** Each choice is in force until the next one is asked for. */
  *#choices(goal: Goal): Generator<undefined> {
    for (const row of goal.candidates) {
      if (this.#used.has(row)) continue;
      this.#steps += 1;
      if (!goal.fits(row)) continue;
      const added: string[] = [];
      const isConsistent = (this.#links.get(goal) ?? []).every((term) => {
        const [variable, token] = [term.variable ?? '', tokenAt(row, term)];
        return (
          this.#bind(variable, token, added) && this.#bind(`${term.slot}=${token}`, variable, added)
        );
      });
      this.#used.add(row);
      if (isConsistent) yield;
      this.#used.delete(row);
      for (const key of added) this.#bindings.delete(key);
    }
  }

  #bind(key: string, value: string, added: string[]): boolean {
    if (this.#bindings.has(key)) return this.#bindings.get(key) === value;
    this.#bindings.set(key, value);
    added.push(key);
    return true;
  }
}
