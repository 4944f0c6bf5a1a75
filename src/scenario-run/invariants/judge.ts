/**
 * Checks a history: first the assumptions, then each invariant separately. Locks are independent
 * and are checked one at a time.
 */
import { invariantId } from '../../chaos/model/scenario.ts';
import { errorMessage } from '../../base/domain/errors.ts';
import type { History } from '../../locks/model/history-event.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { CheckResult } from '../../chaos/model/verdict.ts';
import { AssumptionsCheck, type Assumptions } from './assumptions.ts';
import type { IndexOptions } from '../../locks/history/model/build-grants.ts';
import { buildIndex } from '../../locks/history/model/build-index.ts';
import { withTimes, type TimedHistory } from '../../locks/history/model/timed-events.ts';
import { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import type { Checker } from './checker.ts';
import type { HistoryIndex, IndexedLock } from '../../locks/history/model/history.ts';
import { findChecker } from './registry.ts';

export interface JudgeOptions extends IndexOptions {
  /** The most by which the clocks of two processes differ, in the unit of `atNs`. The default is 0. */
  readonly maxSkewNs?: number;
}

/** `judgeTimed` for a history that was not read from a file. */
export function judge(
  history: History,
  invariants: readonly InvariantSpec[],
  options: JudgeOptions = {},
): readonly CheckResult[] {
  return judgeTimed(withTimes(history), invariants, options);
}

/**
 * Returns one result for the assumptions, then one per invariant and lock, in the given order. No
 * history makes it throw: a failed checker or a broken assumption is inconclusive. So is an unknown
 * invariant name, which the caller should reject first (see `parseInvariant`).
 */
export function judgeTimed(
  history: TimedHistory,
  invariants: readonly InvariantSpec[],
  options: JudgeOptions = {},
): readonly CheckResult[] {
  const facts = buildIndex(history, options);
  const assumptions = new AssumptionsCheck(facts);
  const judges = invariants.map((spec) => new InvariantJudge(facts, spec));
  for (const lock of facts.locks.values()) {
    assumptions.add(lock);
    const skewNs = lock.clocks.size > 1 ? Infinity : (options.maxSkewNs ?? 0);
    for (const one of judges) one.add(lock, skewNs);
  }
  const concluded = assumptions.conclude();
  const results = judges.flatMap((one) => one.conclude());
  return [concluded.result, ...results.map((result) => distrust(result, concluded))];
}

/** Checks one invariant, one lock at a time. */
class InvariantJudge {
  readonly #facts: HistoryIndex;
  readonly #spec: InvariantSpec;
  readonly #results: CheckResult[] = [];
  #failure: string | undefined;

  constructor(facts: HistoryIndex, spec: InvariantSpec) {
    this.#facts = facts;
    this.#spec = spec;
  }

  add(lock: IndexedLock, skewNs: number): void {
    this.#check(new Map([[lock.name, lock]]), skewNs);
  }

  conclude(): readonly CheckResult[] {
    // A history without locks still gets a result.
    if (this.#results.length === 0) this.#check(new Map(), 0);
    if (this.#failure === undefined) return this.#results;
    const invariant = invariantId(this.#spec);
    return [{ invariant, verdict: 'inconclusive', witness: [], exercised: 0, note: this.#failure }];
  }

  #check(locks: HistoryIndex['locks'], skewNs: number): void {
    if (this.#failure !== undefined) return;
    const checker = findChecker(this.#spec.name);
    if (checker === undefined) {
      this.#failure = `no checker is called "${this.#spec.name}"`;
      return;
    }
    try {
      const history = { ...this.#facts, locks };
      for (const result of checker.check(history, this.#spec)) {
        const isInDoubt = result.verdict === 'violated' && skewNs > 0;
        this.#results.push(isInDoubt ? this.#confirm(result, checker, history, skewNs) : result);
      }
    } catch (error) {
      const reason = errorMessage(error);
      this.#failure = `the checker failed: ${reason}`;
    }
  }

  /** Checks the lock again, for a violation that clock skew cannot explain. */
  #confirm(
    seen: CheckResult,
    checker: Checker,
    history: HistoryIndex,
    skewNs: number,
  ): CheckResult {
    const skew = new ClockSkew(history.events, skewNs);
    const results =
      checker.allowsForSkew === true ? checker.check({ ...history, skew }, this.#spec) : [];
    const certain = results.find(({ verdict }) => verdict === 'violated');
    const note = `possible violation, or clock skew: ${seen.note}`;
    return certain ?? { ...seen, verdict: 'inconclusive', witness: [], note };
  }
}

/** Makes a verdict inconclusive if an assumption is broken: events may be missing or ambiguous. */
function distrust(result: CheckResult, assumptions: Assumptions): CheckResult {
  const { lock = '', verdict, note } = result;
  const unordered = verdict === 'violated' ? undefined : assumptions.unorderedLocks.get(lock);
  const reason = assumptions.broken ?? assumptions.brokenLocks.get(lock) ?? unordered;
  if (reason === undefined) return result;
  const what = verdict === 'violated' ? `possible violation (${note}); ` : '';
  return {
    ...result,
    ...(result.needsServerEvidence === true ? { needsServerEvidence: false } : {}),
    verdict: 'inconclusive',
    witness: [],
    note: `${what}an assumption does not hold: ${reason}`,
  };
}
