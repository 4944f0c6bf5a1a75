/** What the parts of a test show together about its pairs of operations. */
import { amount, listOf } from '../../base/domain/amount.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import {
  operationName,
  pairName,
  type PairReport,
  isOfSecondCaller,
} from '../../chaos/model/operation-pairs.ts';
import { codeText, isError } from '../verdict/outcomes.ts';
import type { PartResult } from './part.ts';
import { type TestRequest, type TestState, runOf } from './test-state.ts';

/** Each distinct item once. One that only some of several pairs have is preceded by their names. */
export function acrossPairs<T>(
  { plan, runs }: TestState,
  itemsOf: (run: PartResult) => readonly T[],
  textOf: (item: T) => string,
): readonly (readonly [text: string, item: T])[] {
  const begun = runs.filter((run) => run.isFinished || run.baseline);
  const groups = new Map<string, { readonly item: T; readonly names: Set<string> }>();
  for (const run of begun) {
    for (const item of itemsOf(run)) {
      const group = groups.get(textOf(item)) ?? { item, names: new Set<string>() };
      groups.set(textOf(item), group);
      group.names.add(combinationOf(run, plan) ?? '');
    }
  }
  return [...groups].map(([text, { item, names }]) => [
    names.size === runs.length || (names.size > 2 && names.size === begun.length)
      ? text
      : `${listOf([...names])}: ${text}`,
    item,
  ]);
}

/** The name of a part under `operations` in the report. */
export function combinationOf({ part }: PartResult, plan: TestState['plan']): string | undefined {
  const pair = part.file.pair ?? plan?.pairs?.find((one) => one.part === part);
  return pair && pairName(pair);
}

/** What went wrong outside its trials. */
export function problemsOfPart(run: PartResult): readonly AppProblem[] {
  const { baseline, failure, maskedWork, part, scheduler } = run;
  const blind = part.surveyed === undefined ? run.blindness : undefined;
  return [failure, maskedWork, baseline?.problems, blind, scheduler?.gaps.problems]
    .flat()
    .filter((one) => one !== undefined);
}

/** `judgeCombinations` adds what their trials show. */
export function pairReports(state: TestState): readonly PairReport[] | undefined {
  const outcomeOf = (run: PartResult | undefined): PairReport['outcome'] => {
    if (run === undefined) return 'not-run';
    const wasCutShort = run.scheduler !== undefined && !run.isFinished;
    return wasCutShort || problemsOfPart(run).length > 0 ? 'inconclusive' : 'not-run';
  };
  const { pairs, unsurveyed = [] } = state.plan ?? {};
  const labels = [pairs?.[0]?.A ?? '', ...unsurveyed];
  const [, ...unplanned] = labels
    .filter((A) => !isOfSecondCaller(A))
    .flatMap((A) => labels.map((B): PairReport => ({ A, B, conflicts: [], outcome: 'not-run' })));
  return pairs
    ?.map(({ part, ...pair }): PairReport => ({
      ...pair,
      outcome: part === undefined ? 'no-conflict' : outcomeOf(runOf(state, part)),
    }))
    .concat(unplanned);
}

/** What prevents a pass of the `operations` as a whole. */
export function problemsOfOperations(
  { file }: TestRequest,
  { plan, runs }: TestState,
): readonly AppProblem[] {
  if (!plan || plan.unsurveyed || !file.app.operations) return [];
  if (!runs.every(({ isFinished }) => isFinished)) return [];
  const refusals = [...plan.refusals].flatMap(([name, problem]) =>
    runs.some((run) => hasWorked(name, run)) ? [] : problem,
  );
  if (refusals.length > 0) return refusals;
  if (plan.parts.length === 0) return [nothingToRace(Object.keys(file.app.operations).length)];
  const blind = runs.every(({ blindness }) => blindness) ? runs[0]?.blindness : undefined;
  return blind === undefined ? [] : [blind];
}

function nothingToRace(operations: number): AppProblem {
  return {
    code: 'no-work',
    message: `nothing was tested, because none of ${amount(operations, 'operation')} changed any data`,
    hint: 'Add an operation that writes. If a request was refused or redirected, log in under "before".',
  };
}

/** Whether an operation that fails alone has succeeded after the other one. */
function hasWorked(operation: string, { part: { file }, baseline }: PartResult): boolean {
  const { reference } = baseline?.serialRuns.basis ?? {};
  return (['A', 'B'] as const).some((name) => {
    if (reference === undefined || operationName(file.pair?.[name] ?? '') !== operation)
      return false;
    const alone = reference.alone(name).map(({ outcome }) => codeText(outcome));
    return reference
      .usual(name)
      .some(
        ({ outcome, writes, position }) =>
          position > 0 &&
          !isError(outcome) &&
          (outcome.code ?? 0) < 400 &&
          (writes.length > 0 || !alone.includes(codeText(outcome))),
      );
  });
}
