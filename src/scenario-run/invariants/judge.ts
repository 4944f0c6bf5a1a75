/**
 * Checks a history: first the assumptions, then each invariant separately. Locks are independent
 * and are checked one at a time.
 */
import { errorMessage } from '../../base/domain/errors.ts';
import type { History } from '../../locks/model/history-event.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { CheckResult } from '../../chaos/model/verdict.ts';
import { AssumptionsCheck, type Assumptions } from './assumptions.ts';
import type { IndexOptions } from '../../locks/history/model/build-grants.ts';
import { openIndex, tableOf, type TableHistory } from '../../locks/history/model/build-index.ts';
import { invariantName } from './conclude.ts';
import type { HistoryFacts, HistoryIndex, IndexedLock } from '../../locks/history/model/history.ts';
import { findChecker } from './registry.ts';

export type JudgeOptions = IndexOptions;

/** `judgeTable` for a history that was not read from a file. */
export function judge(
  history: History,
  invariants: readonly InvariantSpec[],
  options: JudgeOptions = {},
): readonly CheckResult[] {
  return judgeTable(tableOf(history), invariants, options);
}

/**
 * Returns one result for the assumptions, then one per invariant and lock, in the given order. No
 * history makes it throw: a failed checker or a broken assumption is inconclusive. So is an unknown
 * invariant name, which the caller should reject first (see `parseInvariant`).
 */
export function judgeTable(
  history: TableHistory,
  invariants: readonly InvariantSpec[],
  options: JudgeOptions = {},
): readonly CheckResult[] {
  const { facts, visitLocks } = openIndex(history, options);
  const assumptions = new AssumptionsCheck(facts);
  const judges = invariants.map((spec) => new InvariantJudge(facts, spec));
  visitLocks((lock) => {
    assumptions.add(lock);
    for (const one of judges) one.add(lock);
  });
  const concluded = assumptions.conclude();
  const results = judges.flatMap((one) => one.conclude());
  return [concluded.result, ...results.map((result) => distrust(result, concluded))];
}

/** Checks one invariant, one lock at a time. */
class InvariantJudge {
  readonly #facts: HistoryFacts;
  readonly #spec: InvariantSpec;
  readonly #results: CheckResult[] = [];
  #failure: string | undefined;

  constructor(facts: HistoryFacts, spec: InvariantSpec) {
    this.#facts = facts;
    this.#spec = spec;
  }

  add(lock: IndexedLock): void {
    this.#check(new Map([[lock.name, lock]]));
  }

  conclude(): readonly CheckResult[] {
    // A history without locks still gets a result.
    if (this.#results.length === 0) this.#check(new Map());
    if (this.#failure === undefined) return this.#results;
    const invariant = invariantName(this.#spec);
    return [{ invariant, verdict: 'inconclusive', witness: [], exercised: 0, note: this.#failure }];
  }

  #check(locks: HistoryIndex['locks']): void {
    if (this.#failure !== undefined) return;
    const checker = findChecker(this.#spec.name);
    if (checker === undefined) {
      this.#failure = `no checker is called "${this.#spec.name}"`;
      return;
    }
    try {
      this.#results.push(...checker.check({ ...this.#facts, locks }, this.#spec));
    } catch (error) {
      const reason = errorMessage(error);
      this.#failure = `the checker failed: ${reason}`;
    }
  }
}

/** Makes a verdict inconclusive if an assumption is broken: events may be missing or ambiguous. */
function distrust(result: CheckResult, assumptions: Assumptions): CheckResult {
  const reason = assumptions.broken ?? assumptions.brokenLocks.get(result.lock ?? '');
  if (reason === undefined) return result;
  const what = result.verdict === 'violated' ? `possible violation (${result.note}); ` : '';
  return {
    ...result,
    ...(result.needsServerEvidence === true ? { needsServerEvidence: false } : {}),
    verdict: 'inconclusive',
    witness: [],
    note: `${what}an assumption does not hold: ${reason}`,
  };
}
