/** Each invariant under each fault. The reports of `test`, `run` and `checklist` begin with this. */
import { groupBy } from '../../base/domain/group-by.ts';
import { resultOfRun } from './of-run.ts';
import { resultOfTest } from './of-test.ts';
import type { Case, CaseVerdict, ChaosResult } from './result.ts';
import { caseOutcome, isAcceptedViolation } from './outcome.ts';
import { upholds, violates } from './trial.ts';
import { namesOfFault } from '../model/app-faults.ts';
import type { AppReport } from '../model/app-report.ts';
import { declaredInvariants } from '../model/app-verdicts.ts';
import type { RunReport } from '../model/run-report.ts';

/** The worst comes first. `accepted` is a violation that the file tolerates or expects. */
export const marks = ['violated', 'accepted', 'inconclusive', 'held', 'not-tested'] as const;
export type InvariantMark = (typeof marks)[number];

export interface InvariantResult {
  /** The application or the scenario. */
  readonly subject: string;
  readonly invariant: string;
  /** What a built-in invariant means, in a few words. */
  readonly meaning?: string | undefined;
  /** False for the checks of the lock that `test` adds by itself. */
  readonly isDeclared: boolean;
  readonly fault: string;
  readonly result: InvariantMark;
  /** How many trials, orders or runs checked the invariant under the fault, and found it true. */
  readonly count: number;
  readonly unit: 'trial' | 'ordering' | 'run';
  /** A limit or an early end left out some trials of the fault. */
  readonly isPartial: boolean;
  /** The length of the longest real pause under the fault. */
  readonly pausedMs?: number | undefined;
  /** Why there is no verdict, such as `not permitted`. The table shows this instead of the result. */
  readonly obstacle?: string | undefined;
}

/** A case with the amount of evidence behind it. Without that, it counts as one run. */
export interface CountedCase extends Case {
  readonly unit?: InvariantResult['unit'];
  /** By invariant. It also has the declared invariants that were never checked. */
  readonly counts?: ReadonlyMap<string, number>;
}

export interface CountedResult extends ChaosResult {
  readonly cases: readonly CountedCase[];
}

export function countedTest(report: AppReport): CountedResult {
  const result = resultOfTest(report);
  const declared = declaredInvariants(report);
  const cases = result.cases.map((one): CountedCase => {
    const trials = report.trials.filter((trial) => trial.fault === one.fault);
    const countOf = (name: string): number => trials.filter((trial) => upholds(trial, name)).length;
    const verdicts = one.verdicts.flatMap((verdict): readonly CaseVerdict[] => {
      const { invariant, isDeclared } = verdict;
      if (!isAcceptedViolation(verdict) || !isOfOtherFault(invariant, one.fault, report))
        return [verdict];
      return countOf(invariant) > 0
        ? [{ invariant, isDeclared, verdict: 'held', expected: 'held' }]
        : [];
    });
    const names = [...declared, ...one.verdicts.map(({ invariant }) => invariant)];
    const counts = new Map(names.map((name) => [name, countOf(name)]));
    return { ...one, verdicts, unit: 'trial', counts };
  });
  return { ...result, cases };
}

/** Its trials violated the invariant only when they had another fault, under which the report shows that too. */
function isOfOtherFault(
  invariant: string,
  fault: string | undefined,
  { trials, findings }: AppReport,
): boolean {
  const shownUnder = findings.filter((one) => one.invariant === invariant).map((one) => one.fault);
  const damaged = trials.filter((one) => one.fault === fault && violates(one, invariant));
  return (
    damaged.length > 0 &&
    damaged.every(
      ({ fault: planned, actualFault = planned }) =>
        !namesOfFault(planned).includes(actualFault) && shownUnder.includes(actualFault),
    )
  );
}

/** @param ownWorkers the scenarios that ran the team's worker */
export function countedRun(report: RunReport, ownWorkers: readonly string[] = []): CountedResult {
  const result = resultOfRun(report, ownWorkers);
  // A run has one case for each cell.
  const cases = result.cases.map((one, at): CountedCase => {
    const { orders, replayOf } = report.cells[at] ?? {};
    if (orders === undefined && replayOf === undefined) return one;
    // The cell of a fault also counts the orders that have a cell of their own.
    const count = orders?.ran ?? orders?.count ?? 0;
    const counts = new Map(one.verdicts.map(({ invariant }) => [invariant, count]));
    return { ...one, unit: 'ordering', counts };
  });
  return { ...result, cases };
}

/**
 * Every invariant of a subject gets a result under every fault of that subject.
 * @param skippedFaults did not run
 */
export function invariantResults(
  results: readonly Pick<CountedResult, 'cases' | 'problems'>[],
  skippedFaults: readonly string[] = [],
): readonly InvariantResult[] {
  const cases = results.flatMap((result) =>
    result.cases.map((one) => ({ ...one, problems: [...one.problems, ...result.problems] })),
  );
  return [...groupBy(cases, ({ subject }) => subject)].flatMap(([subject, own]) => {
    const verdicts = own.flatMap((one) => one.verdicts);
    const invariants = new Set([
      ...own.flatMap(({ counts }) => [...(counts?.keys() ?? [])]),
      ...verdicts.map(({ invariant }) => invariant),
    ]);
    const faults = new Set([...own.map(faultOf), ...skippedFaults]);
    return [...invariants].flatMap((invariant) => {
      const isDeclared = verdicts.find((one) => one.invariant === invariant)?.isDeclared ?? true;
      return [...faults].map((fault) => {
        const under = own.filter((one) => faultOf(one) === fault);
        return { subject, invariant, isDeclared, fault, ...evidenceOf(invariant, under) };
      });
    });
  });
}

/** A scenario with written steps is named for what they are proven to have caused. */
function faultOf({ fault, circumstances }: Case): string {
  return fault ?? (circumstances.join(', ') || 'its steps');
}

function evidenceOf(
  invariant: string,
  cases: readonly CountedCase[],
): Pick<InvariantResult, 'result' | 'count' | 'unit' | 'isPartial' | 'pausedMs'> {
  const marksOf = (one: Case): readonly InvariantMark[] =>
    one.verdicts
      .filter((verdict) => verdict.invariant === invariant)
      .map((verdict) => markOf(verdict, one));
  const found = cases.flatMap(marksOf);
  const unit = cases.find((one) => one.unit !== undefined)?.unit;
  const pausesMs = cases.flatMap(({ pausedMs }) => pausedMs ?? []);
  const held = cases.filter((one) => one.unit === unit && marksOf(one).includes('held'));
  return {
    result: marks.find((mark) => found.includes(mark)) ?? 'not-tested',
    count: held.reduce((sum, { counts }) => sum + (counts?.get(invariant) ?? 1), 0),
    unit: unit ?? 'run',
    isPartial: cases.some(({ isPartial }) => isPartial),
    ...(pausesMs.length > 0 && { pausedMs: Math.max(...pausesMs) }),
  };
}

export function markOf(one: CaseVerdict, of: Case): InvariantMark {
  if (isAcceptedViolation(one)) return 'accepted';
  if (one.verdict === 'violated') return 'violated';
  if (one.verdict === 'not-exercised') return 'not-tested';
  // Correct data proves nothing if the fault is in doubt.
  const problems = of.problems.filter((problem) => !of.invariantProblems?.includes(problem));
  const isProven = caseOutcome({ ...of, verdicts: [], problems }) === 'passed';
  return one.verdict === 'held' && isProven ? 'held' : 'inconclusive';
}

/** The team's own invariants, and those built-in checks that did not hold. */
export function leadingResults(results: readonly InvariantResult[]): readonly InvariantResult[] {
  const broken = results.filter(isViolation);
  return results.filter(
    ({ subject, invariant, isDeclared }) =>
      isDeclared || broken.some((one) => one.subject === subject && one.invariant === invariant),
  );
}

export function isViolation({ result }: InvariantResult): boolean {
  return result === 'violated' || result === 'accepted';
}
