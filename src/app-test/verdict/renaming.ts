/** Searches for one renaming of the generated values under which every pattern has a row of its own. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { EncodedRow } from '../record/result.ts';
import { fits, type RowPattern, type Constraint, tokenAt } from './patterns.ts';

export interface Goal extends RowPattern {
  /** The rows that the goal can match. Goals that compete for the same rows share this array. */
  readonly candidates: readonly EncodedRow[];
}

/** `undecided`: the search was too long. Otherwise, the goals that cannot be met together. */
export type Unmet = readonly Goal[] | 'undecided';

type Links = ReadonlyMap<Goal, readonly Constraint[]>;

/** How many choices a search may take back before it gives up. */
const maxRetreats = 20_000;

export function unmetGoals(goals: readonly Goal[]): Unmet {
  const links = linksOf(goals);
  const components = componentsOf(goals, links);
  const index = new CandidateIndex();
  // Equal groups of goals are interchangeable, so each group can usually keep its first solution.
  const greedy = new Search(links, index);
  if (components.every((one) => greedy.run(one) === true)) return [];
  const failed = components.find((one) => new Search(links, index).run(one) === false);
  if (failed !== undefined) return failed;
  const whole = new Search(links, index).run(components.flat());
  if (whole !== false) return whole === true ? [] : 'undecided';
  const linked = goals.filter((goal) => links.get(goal)?.length);
  return linked.length > 0 ? linked : goals;
}

/** The constraints that constrain the renaming. A value that is only repeated in one slot may be a thread's ID. */
function linksOf(goals: readonly Goal[]): Links {
  const uses = groupBy(
    goals.flatMap(({ constraints }) => constraints),
    ({ variable }) => variable,
  );
  const linking = new Set(
    [...uses].flatMap(([variable, all]) =>
      all.length === 1 || new Set(all.map(({ slot }) => slot)).size > 1 ? variable : [],
    ),
  );
  return new Map(
    goals.map((goal) => [
      goal,
      goal.constraints.filter(({ variable = '' }) => linking.has(variable)),
    ]),
  );
}

/** Groups the goals that share variables. Each goal follows a goal that binds one of its variables. */
function componentsOf(goals: readonly Goal[], links: Links): readonly (readonly Goal[])[] {
  const sorted = goals.toSorted((a, b) => a.candidates.length - b.candidates.length);
  const users = groupBy(
    sorted.flatMap((goal) => (links.get(goal) ?? []).map(({ variable }) => ({ variable, goal }))),
    ({ variable }) => variable,
  );
  const seen = new Set<Goal>();
  return sorted.flatMap((first) => {
    if (seen.has(first)) return [];
    const component = new Set([first]);
    for (const goal of component) {
      seen.add(goal);
      for (const { variable = '' } of links.get(goal) ?? []) {
        for (const other of users.get(variable) ?? []) component.add(other.goal);
        users.delete(variable);
      }
    }
    return [[...component]];
  });
}

/** Finds the rows that have a given token, without reading all the others. */
class CandidateIndex {
  readonly #groups = new Map<readonly EncodedRow[], Map<string, Map<string, EncodedRow[]>>>();

  withToken(
    candidates: readonly EncodedRow[],
    constraint: Constraint,
    token: string,
  ): readonly EncodedRow[] {
    const places = getOrInsert(this.#groups, candidates, () => new Map());
    const place = `${constraint.slot} ${constraint.part ?? ''}`;
    const rows = getOrInsert(places, place, () =>
      groupBy(candidates, (row) => tokenAt(row, constraint)),
    );
    return rows.get(token) ?? [];
  }
}

/** Backtracks without recursion, because a batch may have thousands of rows. */
class Search {
  readonly #links: Links;
  readonly #index: CandidateIndex;
  readonly #used = new Set<EncodedRow>();
  /** The value of each variable, and the variable of each value in a slot. */
  readonly #bindings = new Map<string, string>();

  constructor(links: Links, index: CandidateIndex) {
    this.#links = links;
    this.#index = index;
  }

  /**
   * The bindings of a solution remain for later goals.
   * @returns undefined if the search gave up
   */
  run(goals: readonly Goal[]): boolean | undefined {
    const stack: Iterator<undefined>[] = [];
    for (let [depth, retreats] = [0, 0]; depth >= 0;) {
      const goal = goals[depth];
      if (goal === undefined) return true;
      if (retreats > maxRetreats) return undefined;
      const choices = (stack[depth] ??= this.#choices(goal));
      if (choices.next().done === true)
        [stack.length, depth, retreats] = [depth, depth - 1, retreats + 1];
      else depth += 1;
    }
    return false;
  }

  /** Binds the variables of a goal to each fitting row in turn. A binding lasts until the next one is requested. */
  *#choices(goal: Goal): Generator<undefined> {
    const links = this.#links.get(goal) ?? [];
    const bound = links.find(({ variable = '' }) => this.#bindings.has(variable));
    const token = this.#bindings.get(bound?.variable ?? '') ?? '';
    const rows = bound ? this.#index.withToken(goal.candidates, bound, token) : goal.candidates;
    for (const row of rows) {
      if (this.#used.has(row) || !fits(goal, row)) continue;
      const added: string[] = [];
      const isConsistent = links.every((constraint) => {
        const [variable, token] = [constraint.variable ?? '', tokenAt(row, constraint)];
        return (
          this.#bind(variable, token, added) &&
          this.#bind(`${constraint.slot}=${token}`, variable, added)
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
