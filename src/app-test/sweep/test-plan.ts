/** Divides a test into parts, each of which races one operation against another. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import {
  isOfSecondCaller,
  operationLabel,
  operationName,
  pairName,
  type OperationPair,
} from '../../chaos/model/operation-pairs.ts';
import type { SurveyedPair } from '../baseline/baseline.ts';
import { readChannels } from '../baseline/channel-facts.ts';
import { withoutPause, type FaultSelection } from '../baseline/fault-selection.ts';
import { changesData, checkSurvey, type SurveyResult } from '../baseline/survey-checks.ts';
import {
  calledOperations,
  Survey,
  withTriggers,
  type SurveyedOperation,
  type CalledOperation,
} from '../baseline/survey.ts';
import { isSentBy } from '../engine/at-most-once.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { AppFile } from '../file/read.ts';
import { reliesOnSerial } from '../file/invariants.ts';
import { isOtherProgram } from '../file/schema.ts';
import { Inconclusive, ignoreInconclusive } from '../../chaos/services/inconclusive.ts';
import { contestedObjects, type ChannelFacts } from '../traffic/footprints.ts';
import type { SchedulerOptions } from './scheduler.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

export interface TestPart {
  readonly file: AppFile;
  readonly selection: FaultSelection;
  readonly surveyed?: SurveyedPair;
}

export interface PlannedPair extends OperationPair {
  readonly conflicts: readonly string[];
  /** Undefined if the two need no test. */
  readonly part: TestPart | undefined;
}

export interface TestPlan extends SurveyResult {
  readonly parts: readonly TestPart[];
  /** Undefined if there is only one. */
  readonly pairs?: readonly PlannedPair[];
  /** The labels of the operations that have not run yet. Set until the plan is complete. */
  readonly unsurveyed?: readonly string[];
}

/** The IDs in `--only` that belong to a pair, or to a test without pairs. */
export function idsOf(only: string, pair: OperationPair | undefined): readonly string[] {
  return only.split(',').filter((id) => id.split('@')[1] === (pair && pairName(pair)));
}

/** Each plan covers more combinations than the one before. The last is complete. @throws {Inconclusive} */
export async function* planTest(
  testbed: Testbed,
  selection: FaultSelection,
  { only, failFast }: Pick<SchedulerOptions, 'only' | 'failFast'>,
): AsyncIterable<TestPlan> {
  const { file, lock, leaseChannel } = testbed;
  const named = only?.split(',').flatMap((id) => id.split('@')[1]?.split('/') ?? []);
  const called = calledOperations(file).filter(({ label }) => named?.includes(label) ?? true);
  const survey = new Survey(testbed);
  // Each operation costs a start, and the first is the likeliest to race.
  if (failFast && only === undefined && called.length > 1) {
    // The survey keeps a failed run, so the complete plan reports it without repeating it.
    const early = planOperations(survey, selection, only, called.slice(0, 1));
    const first = await early.catch(ignoreInconclusive);
    if (first?.problems.length === 0 && first.refusals.size === 0)
      yield { ...first, unsurveyed: called.slice(1).map(({ label }) => label) };
  }
  const hasLock = (lock ?? leaseChannel) !== undefined;
  const whole = file.app.operations
    ? await planOperations(survey, selection, only, called)
    : planTrigger(file, hasLock ? selection : withoutPause(selection));
  yield only === undefined ? whole : restricted(whole, only);
}

function restricted(whole: TestPlan, only: string): TestPlan {
  const parts = whole.parts.filter((part) => idsOf(only, part.file.pair).length > 0);
  const known = parts.flatMap((part) => idsOf(only, part.file.pair));
  const unknown = only.split(',').find((id) => !known.includes(id));
  if (unknown === undefined) return { ...whole, parts };
  throw new Inconclusive(
    'unknown-trial',
    `no combination of operations has a trial with the ID ${unknown}`,
    'List the current IDs with --list.',
  );
}

function unchecked(selection: FaultSelection): SurveyResult {
  return { selection, problems: [], notCovered: [], refusals: new Map() };
}

/** With a second caller, the one trigger also races against that of the other caller. */
function planTrigger(file: AppFile, selection: FaultSelection): TestPlan {
  const { app } = file;
  if (app.b?.vars === undefined || app.b.trigger !== undefined)
    return { ...unchecked(selection), parts: [{ file, selection }] };
  const b = isOtherProgram(app) ? { ...app.b, vars: undefined } : undefined;
  const [same, other] = [operationLabel('trigger', false), operationLabel('trigger', true)];
  const pair = { A: same, B: other };
  const first = { file: { ...file, app: { ...app, b } }, selection };
  const second = { file: { ...file, pair, invariants: invariantsFor(file, false) }, selection };
  const pairs = [
    { A: same, B: same, conflicts: [], part: first },
    { ...pair, conflicts: [], part: second },
  ];
  return { ...unchecked(selection), parts: [first, second], pairs };
}

async function planOperations(
  survey: Survey,
  given: FaultSelection,
  only: string | undefined,
  called: readonly CalledOperation[],
): Promise<TestPlan> {
  const { testbed } = survey;
  const [asA, asB] = [[] as SurveyedOperation[], [] as SurveyedOperation[]];
  for (const operation of called) {
    asA.push(await survey.of(operation, 'A'));
    asB.push(await survey.of(operation, 'B'));
  }
  const result = only === undefined ? checkSurvey(testbed, given, asA) : unchecked(given);
  const channels = await readChannels(testbed);
  const pairs = asA
    .flatMap((a) => asB.map((b) => [a, b] as const))
    .filter(
      ([a, b]) =>
        only !== undefined || !a.isSecondCaller || [a, b].some((one) => dependsOnCaller(one, asA)),
    )
    .map(([a, b]) => planPair({ file: testbed.file, selection: result.selection, channels }, a, b));
  // Most races are those of an operation with itself.
  const rank = ({ A, B }: PlannedPair): number =>
    2 * Number(isOfSecondCaller(A)) + Number(operationName(A) !== operationName(B));
  const parts = pairs
    .toSorted((one, other) => rank(one) - rank(other))
    .flatMap(({ part }) => part ?? []);
  return { ...result, parts, pairs };
}

/** If the callers take the same path, it does not matter which of them is A. */
function dependsOnCaller({ name }: SurveyedOperation, all: readonly SurveyedOperation[]): boolean {
  const pathOf = ({ work, run }: SurveyedOperation): string =>
    [
      run.instance.triggered?.response?.status,
      ...new Set(work.map(({ signature }) => signature).sort()),
    ].join();
  return new Set(all.filter((one) => one.name === name).map(pathOf)).size > 1;
}

function planPair(
  { file, selection, channels }: TestPart & { readonly channels: ChannelFacts },
  a: SurveyedOperation,
  b: SurveyedOperation,
): PlannedPair {
  const pair = { A: a.label, B: b.label };
  const contested = contestedObjects(a.work, b.work, channels);
  const conflicts = contested.filter((name) => name !== '');
  const isDouble = a.label === b.label;
  // A process may keep in its memory that it has done the work, so a double submission always runs.
  const mayRace = isDouble
    ? changesData(a)
    : contested.length > 0 && (changesData(a) || changesData(b));
  if (!mayRace) return { ...pair, conflicts: [], part: undefined };
  const own = withTriggers(file, a, b);
  const invariants = invariantsFor(file, isDouble).filter(
    ({ 'at-most-once': spec }) => spec === undefined || isSentBy(spec, a.work),
  );
  const faults = selection.faults.filter((fault) => appliesTo(fault, a, b));
  const part = {
    file: { ...own, pair, invariants },
    selection: { ...selection, faults },
    surveyed: { a: a.run, b: own.app.b && b.run },
  };
  return { ...pair, conflicts, part };
}

/** After the failure of a request or a process, the same caller tries again. */
function appliesTo(fault: AppFaultName, a: SurveyedOperation, b: SurveyedOperation): boolean {
  if (testTraitsOf(fault).needsLock)
    return a.run.lockNames.some((name) => b.run.lockNames.includes(name));
  return fault === 'overlap' || (a.label === b.label && !a.isSecondCaller);
}

/** Two different requests may each make the call that `at-most-once` limits. `serial` counts those calls. */
function invariantsFor(file: AppFile, isDouble: boolean): AppFile['invariants'] {
  if (isDouble || !reliesOnSerial(file)) return file.invariants;
  return file.invariants.filter((one) => one['at-most-once'] === undefined);
}
