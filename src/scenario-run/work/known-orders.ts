/** Recognizes an order whose result is already known. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';

/** From this turn on, these workers could go on. */
interface Readiness {
  readonly turn: number;
  readonly workers: string;
}

/** The workers that could go on before each turn of one order, and after its last. */
export class ReadyLog {
  #changes: readonly Readiness[] = [];

  /** @param turn the number of turns so far */
  note(turn: number, workers: string): void {
    // Unlike `push`, `concat` reserves no room for further items.
    if (this.#changes.at(-1)?.workers !== workers)
      this.#changes = this.#changes.concat({ turn, workers });
  }

  at(turn: number): string {
    return this.#changes.findLast((change) => change.turn <= turn)?.workers ?? '';
  }
}

interface Branch<Result> {
  readonly result: Result;
  readonly ready: ReadyLog;
  /** The later orders that leave this one, by `forkKey`. */
  forks?: Map<string, Branch<Result>>;
}

/**
 * Remembers the results of orders. Many orders are the same in effect, because a worker that is blocked
 * or rejected cannot take its turns. Which those are is observed, and not read from the statements.
 *
 * The orders form a tree with one node for each order. Its size does not depend on their length.
 */
export class KnownOrders<Result extends { readonly taken: string }> {
  #root: Branch<Result> | undefined;

  /** If the same turns were taken before, their first result stays. */
  add(result: Result, ready: ReadyLog): void {
    const added: Branch<Result> = { result, ready };
    let branch = (this.#root ??= added);
    for (let turn = 0; turn <= result.taken.length; turn += 1) {
      const worker = result.taken[turn];
      if (worker === branch.result.taken[turn]) continue;
      branch.forks ??= new Map();
      branch = getOrInsert(branch.forks, forkKey(turn, worker), () => added);
    }
  }

  find(turns: string): Result | undefined {
    let branch = this.#root;
    let left = turns;
    for (let turn = 0; branch !== undefined; turn += 1) {
      const worker = nextWorker(left, branch.ready.at(turn));
      if (worker !== branch.result.taken[turn]) branch = branch.forks?.get(forkKey(turn, worker));
      if (worker === undefined) return branch?.result;
      left = left.replace(worker, '');
    }
    return undefined;
  }
}

/** @param worker undefined at the end of an order */
function forkKey(turn: number, worker = ''): string {
  return `${turn}${worker}`;
}

/** A blocked worker takes its turns as soon as it can. */
export function nextWorker(turns: string, ready: string): string | undefined {
  for (const worker of turns) if (ready.includes(worker)) return worker;
  return undefined;
}
