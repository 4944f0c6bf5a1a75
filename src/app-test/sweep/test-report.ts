/** Collects the facts of a test from its parts. `chaos/result` judges them. */
import { actionText } from '../file/actions.ts';
import type { AppProblem, AppReport } from '../../chaos/model/app-report.ts';
import { invariantVerdicts } from '../../chaos/model/app-verdicts.ts';
import { gapsOfKind, type TestGap } from '../../chaos/model/test-gaps.ts';
import { amount, listOf } from '../../base/domain/amount.ts';
import { findingsOf } from '../explain/findings.ts';
import { planTrials } from '../strategies/registry.ts';
import { invariantsOf } from '../file/invariants.ts';
import { serialRules, hasOnlySerial } from '../file/schema.ts';
import {
  acrossPairs,
  pairReports,
  problemsOfOperations,
  problemsOfPart,
  combinationOf,
} from './pair-results.ts';
import type { PartResult } from './part.ts';
import type { TestRequest, TestState } from './test-state.ts';
import { coverageGaps } from './coverage.ts';
import { restartHints } from './speed-hints.ts';
import { withTestOutcome, type TestEnding } from '../../chaos/result/of-test.ts';
import { lockAnswers } from '../../chaos/model/app-answers.ts';
import { withoutIsolation } from '../../chaos/model/isolation.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';
import type { TestFacts } from '../../chaos/result/test-facts.ts';
import type { PartProgress, TestProgress, TestScope } from '../../chaos/model/test-progress.ts';
import { lockTiming } from './lock-timing.ts';

export function reportOf(
  request: TestRequest,
  state: TestState,
  { cluster, undoFailed }: Pick<AppReport, 'cluster'> & Pick<TestEnding, 'undoFailed'> = {
    undoFailed: false,
  },
): AppReport {
  const { file, runId, tool, shard, listOnly } = request;
  const progress = testProgress(request, state);
  const { startedAt, runs } = state;
  const schedulers = runs.flatMap(({ scheduler }) => scheduler ?? []);
  const trials = runs.flatMap((run) => run.trials);
  const confirmations = schedulers.flatMap((scheduler) => scheduler.confirmations);
  const findings = findingsOf([...trials, ...confirmations], request.command, file.app);
  const problems = problemsOf(request, state);
  const invariants = invariantsOf(file);
  const blindSpots = [
    ...(request.isIsolated ? [] : [withoutIsolation]),
    ...processTable().blindSpots(),
  ];
  const equivalent = {
    count: schedulers.reduce((sum, scheduler) => sum + scheduler.equivalent.count, 0),
    points: schedulers.flatMap((scheduler) => scheduler.equivalent.points),
  };
  const facts: TestFacts = {
    schemaVersion: 1,
    kind: 'application',
    runId,
    tool,
    name: file.name,
    origin: request.origin,
    startedAt: startedAt.toISOString(),
    tookMs: Date.now() - startedAt.getTime(),
    cluster,
    invariants: invariants.map(({ invariant }) => invariant),
    verdicts: invariantVerdicts(invariants, { trials, findings }),
    ...scopeOf(request, state),
    findings,
    problems,
    scope: requestedScope(file),
    progress,
    ...(shard && !listOnly && { shard: { ...shard, planned: progress.expectedTrials } }),
    servers: state.serverNotes?.servers,
    gaps: [...gapsOf(request, state)],
    notChecked: blindSpots.length === 0 ? undefined : blindSpots,
    speedHints: [
      ...state.speedHints,
      ...acrossPairs(state, speedHintsOf, String).map(([text]) => text),
      ...(request.savedData?.speedHints ?? []),
    ],
    trials,
    equivalent: schedulers.length > 0 ? equivalent : undefined,
    operations: pairReports(state),
    confirmations,
  };
  return withTestOutcome(
    { ...facts, answers: lockAnswers(facts) },
    { isInterrupted: request.signal.aborted, undoFailed, isListing: listOnly },
  );
}

function requestedScope(file: TestRequest['file']): TestScope {
  const { operations, trigger, b } = file.app;
  const triggers = [trigger, b?.trigger].flatMap(
    (steps) => steps?.map(actionText).join(', then ') ?? [],
  );
  return {
    operations: operations === undefined ? [...new Set(triggers)] : Object.keys(operations),
    callers: b === undefined ? 'one' : 'two',
    ignored: [...new Set(serialRules(file).flatMap(({ ignore }) => ignore))],
    errorInvariants: file.invariants.flatMap((one) => one['no-errors']?.name ?? []),
  };
}

function speedHintsOf({ speedHints, pool }: PartResult): readonly string[] {
  return [...speedHints, ...(pool ? restartHints(pool.evidence) : [])];
}

function* gapsOf(request: TestRequest, state: TestState): Iterable<TestGap> {
  const { file, only, savedData } = request;
  const { plan, runs, serverNotes } = state;
  const { caveats = [], uncompared = [] } = serverNotes ?? {};
  yield* gapsOfKind('limit', caveats);
  yield* gapsOfKind('method', serialRules(file).length > 0 ? uncompared : []);
  yield* gapsOfKind('limit', plan?.notCovered ?? []);
  yield* acrossPairs(
    state,
    (run) => gapsOfPart(run, request),
    ({ text }) => text,
  ).map(([text, { kind }]) => ({ kind, text }));
  const renamed = listOf(runs.flatMap(({ baseline }) => baseline?.renamed ?? []));
  if (renamed) {
    const text = `serial accepts other generated IDs, random values and times in ${renamed}.`;
    yield { kind: 'method', text };
  }
  if (only !== undefined && runs.some(({ scheduler }) => scheduler))
    yield { kind: 'limit', text: restrictionText(only, request) };
  yield* gapsOfKind('limit', [...leftOut(state), ...(savedData?.reuseNotes ?? [])]);
}

function gapsOfPart(
  { part, blindness, baseline, trials, scheduler }: PartResult,
  request: TestRequest,
): readonly TestGap[] {
  const { notCovered = [] } = scheduler?.gaps ?? {};
  return [
    ...(baseline ? coverageGaps(baseline, trials, request, scheduler?.equivalent.points) : []),
    ...gapsOfKind('limit', notCovered),
    ...gapsOfKind('limit', part.surveyed && blindness ? [`${blindness.message}.`] : []),
  ];
}

function restrictionText(only: string, { origin }: TestRequest): string {
  return origin.isSample === true
    ? 'Only one trial of each fault ran on these servers. The other trials ran in the lab.'
    : `--only restricted the test to ${only}.`;
}

function* leftOut({ plan, runs }: TestState): Iterable<string> {
  const left = runs.filter(({ isFinished, baseline }) => !isFinished && baseline === undefined);
  if (runs.length > 1 && left.length > 0)
    yield `${amount(left.length, 'combination')} of operations not run (the test ended early).`;
  if (plan?.unsurveyed)
    yield `Operations not run (the test ended early): ${listOf(plan.unsurveyed)}.`;
}

function scopeOf(
  request: TestRequest,
  { plan, runs, leaseSystem = 'none' }: TestState,
): Pick<AppReport, 'lock' | 'faults' | 'skippedFaults' | 'points' | 'planned' | 'background'> {
  const baselines = runs.flatMap(({ baseline }) => baseline ?? []);
  const [first] = runs.flatMap(({ baseline, part }) => (part.surveyed ? [] : (baseline ?? [])));
  const { faults, skippedFaults } = first ?? plan?.selection ?? request;
  const timing = lockTiming(baselines.find(({ lockNames }) => lockNames.length > 0)?.profile);
  const names = [...new Set(baselines.flatMap(({ lockNames }) => lockNames))];
  return {
    lock: { system: request.lockSystem ?? leaseSystem, names, ...timing },
    faults,
    skippedFaults,
    points: [
      ...new Map(baselines.flatMap(({ points }) => points).map((one) => [one.id, one])).values(),
    ],
    planned: baselines.flatMap((baseline) => planTrials(baseline.faults, baseline)),
    background: [
      ...new Set(baselines.flatMap(({ backgroundReads }) => [...backgroundReads.values()])),
    ],
  };
}

function testProgress(request: TestRequest, state: TestState): TestProgress {
  const { file, namedFaults, isDefault = false } = request;
  const schedulers = state.runs.flatMap(({ scheduler }) => scheduler ?? []);
  const untimedFaults = [...new Set(schedulers.flatMap(({ gaps }) => [...gaps.untimed]))];
  const selected = [...request.faults, ...request.skippedFaults.map(({ fault }) => fault)];
  return {
    ...(file.lock.mustRenew === true && selected.includes('slow-holder') && { mustRenew: true }),
    namedFaults,
    isDefault,
    ...(untimedFaults.length > 0 && { untimedFaults }),
    limitedFaults: [...new Set(schedulers.flatMap(({ gaps }) => [...gaps.limited]))],
    serialOnly: hasOnlySerial(file)
      ? serialRules(file).map(({ name, under }) => ({ name, under }))
      : [],
    parts: state.runs.map((run) => partProgress(run, request, state)),
    expectedTrials: schedulers.flatMap(({ expected }) => expected),
    untestedPairs: schedulers.flatMap(({ gaps }) => gaps.untestedPairs),
  };
}

function partProgress(run: PartResult, request: TestRequest, { plan }: TestState): PartProgress {
  const { part, baseline, scheduler, isFinished } = run;
  const { faults } = baseline ?? part.selection;
  // `problemsOfOperations` concerns every fault, and needs all combinations.
  const awaitsChecks =
    request.file.app.operations !== undefined && (!isFinished || plan?.unsurveyed !== undefined);
  return {
    combination: combinationOf(run, plan),
    operations: part.file.pair,
    faults,
    unfinishedFaults: awaitsChecks
      ? request.faults
      : faults.filter((fault) => scheduler?.finishedFaults.has(fault) !== true),
  };
}

/** What went wrong outside the trials. */
function problemsOf(request: TestRequest, state: TestState): readonly AppProblem[] {
  const ofParts = acrossPairs(state, problemsOfPart, ({ message }) => message);
  return [
    ...state.problems,
    ...problemsOfOperations(request, state),
    ...(state.plan?.problems ?? []),
    ...ofParts.map(([message, problem]) => ({ ...problem, message })),
  ];
}
