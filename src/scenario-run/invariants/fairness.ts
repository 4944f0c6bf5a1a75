/**
 * A waiter is overtaken at most `bound` times (0 means FIFO). Clients cannot see when a request
 * joins the queue, so a grant overtakes a waiter only if it was requested more than `graceMs` later
 * and granted earlier.
 */
import { numberOption, type Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type {
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { isBusy } from './false-busy.ts';
import { lastSeq } from '../../locks/history/model/witness.ts';

export const fairness: Checker = {
  name: 'fairness',
  title: 'no waiter is overtaken more often than the bound (option bound, default 0)',
  onRequest: true,
  check: (history, spec) => {
    const bound = numberOption(spec, 'bound', 0);
    const graceNs = numberOption(spec, 'graceMs', 100) * 1e6;
    return perLock(history, spec, (lock) => judge(history, lock, bound, graceNs));
  },
};

function judge(history: HistoryIndex, lock: IndexedLock, bound: number, graceNs: number): Findings {
  const waits = waitsOf(history, lock, graceNs);
  const times = overtakings(waits, lock.grants);
  let worst = 0;
  let violation: Findings['violation'];
  let doubt: string | undefined;
  waits.forEach((wait, at) => {
    const overtaken = times[at] ?? 0;
    worst = Math.max(worst, overtaken);
    if (overtaken <= bound) return;
    const { worker } = wait.operation.invoke;
    const note = `${worker} was overtaken ${count(overtaken, 'time')} by workers that requested the lock later; the limit is ${bound}`;
    const disturbed = disturbance(history, wait);
    if (disturbed !== undefined) doubt ??= `possible violation: ${note}, but ${disturbed}`;
    else violation ??= { witness: witnessOf(wait, lock.grants, bound), note };
  });
  return {
    violation,
    doubt,
    exercised: waits.length,
    held: `${count(waits.length, 'waiter')}, overtaken at most ${count(worst, 'time')}`,
    idle: 'no worker waited long enough for a later one to overtake it',
  };
}

interface Wait {
  readonly operation: Operation;
  /** The time by which the request must have been queued, unless it was delayed. */
  readonly queuedNs: number;
  /** When the request was granted, refused or abandoned. */
  readonly untilNs: number;
}

function waitsOf(history: HistoryIndex, lock: IndexedLock, graceNs: number): readonly Wait[] {
  return lock.acquires.flatMap((operation) => {
    const { outcome, startNs, complete } = operation;
    const waited = outcome !== 'fail' || isBusy(operation);
    if (!waited) return [];
    const untilNs = complete === undefined ? history.endNs : complete.timeNs;
    const queuedNs = startNs + graceNs;
    return untilNs > queuedNs ? [{ operation, queuedNs, untilNs }] : [];
  });
}

/** For each wait, how many grants were requested after it was queued and given before it ended. */
function overtakings(waits: readonly Wait[], grants: readonly HistoryGrant[]): readonly number[] {
  // Visit waits from last to first, so that the tree holds exactly the later requests.
  const order = waits.map((_, at) => at).sort((a, b) => queued(waits, b) - queued(waits, a));
  const byStart = [...grants].sort((a, b) => b.startNs - a.startNs);
  const given = new CountBelow(grants.map(({ grantedNs }) => grantedNs));
  const times = new Array<number>(waits.length).fill(0);
  let added = 0;
  for (const at of order) {
    const wait = waits[at];
    if (wait === undefined) continue;
    for (let next = byStart[added]; next !== undefined; next = byStart[added]) {
      if (next.startNs <= wait.queuedNs) break;
      given.add(next.grantedNs);
      added += 1;
    }
    times[at] = given.below(wait.untilNs);
  }
  return times;
}

function queued(waits: readonly Wait[], at: number): number {
  return waits[at]?.queuedNs ?? 0;
}

/** Returns the waiter and the fewest grants that exceed the bound. */
function witnessOf(wait: Wait, grants: readonly HistoryGrant[], bound: number): readonly number[] {
  const passed = grants.filter(
    ({ startNs, grantedNs }) => startNs > wait.queuedNs && grantedNs < wait.untilNs,
  );
  const few = passed.slice(0, bound + 1).flatMap(({ proof }) => [proof.invoke.seq, lastSeq(proof)]);
  return [wait.operation.invoke.seq, ...few];
}

/** A fault on the waiter may have kept its request from the queue. */
function disturbance(history: HistoryIndex, { operation, untilNs }: Wait): string | undefined {
  const { worker, process } = operation.invoke;
  const fault = history.faults.find(
    (one) =>
      one.phase === 'begin' &&
      (one.target === undefined || one.target === worker || one.target === process) &&
      one.timeNs < untilNs,
  );
  if (fault !== undefined) return `the fault ${fault.fault} may have delayed its request`;
  return operation.outcome === 'unknown' ? 'its request may never have arrived' : undefined;
}

/** A Fenwick tree that counts the added instants below a given one in O(log n). */
class CountBelow {
  readonly #sorted: Float64Array;
  readonly #tree: Uint32Array;

  constructor(instants: readonly number[]) {
    this.#sorted = Float64Array.from(instants).sort();
    this.#tree = new Uint32Array(instants.length + 1);
  }

  add(instant: number): void {
    for (let at = this.#rank(instant) + 1; at < this.#tree.length; at += at & -at) {
      this.#tree[at] = (this.#tree[at] ?? 0) + 1;
    }
  }

  below(instant: number): number {
    let sum = 0;
    for (let at = this.#rank(instant); at > 0; at -= at & -at) sum += this.#tree[at] ?? 0;
    return sum;
  }

  /** Counts the instants below this one, whether added or not. */
  #rank(instant: number): number {
    let low = 0;
    let high = this.#sorted.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#sorted[middle] ?? Infinity) < instant) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
