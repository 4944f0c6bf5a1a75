/** The cases of `test`: one for each fault. */
import { exitCodes } from '../../base/domain/errors.ts';
import type {
  AppReport,
  Finding,
  LockEffect,
  TrialReport,
  AppProblem,
} from '../model/app-report.ts';
import { trialId } from '../model/trial-names.ts';
import { isLeftBroken } from '../model/cluster-report.ts';
import { judgeResult } from './outcome.ts';
import {
  type Case,
  type CaseServers,
  type CaseVerdict,
  type ChaosResult,
  findingText,
} from './result.ts';
import type { Circumstance } from '../fault-table/traits.ts';
import { traitsOf } from '../fault-table/table.ts';
import { isAcceptable, upholds } from './trial.ts';
import { amount } from '../../base/domain/amount.ts';
import type { RunOutcome } from '../model/run-report.ts';
import { judgeCombinations } from './combinations.ts';
import { withoutUnusedFaults } from './left-out.ts';
import { isUnfinished, type TestFacts } from './test-facts.ts';
import { coveredTrials, problemsOfTest } from './test-problems.ts';
import { lockUseOf } from './lock-use.ts';
import { isFailure, isJudgedThroughout } from '../model/app-verdicts.ts';

export interface TestEnding {
  readonly isInterrupted: boolean;
  readonly undoFailed: boolean;
  /** `--list` found the points, and ran no trial. */
  readonly isListing?: boolean;
}

/** Judges a whole test, one shard, or the combined facts of all shards. */
export function withTestOutcome(reported: TestFacts, ending: TestEnding): AppReport {
  const { isListing = false } = ending;
  const facts = withoutUnusedFaults(reported);
  const problems = problemsOfTest(facts, isListing);
  const { outcome, exitCode } = judgeResult(resultOf(facts, problems.all, ending));
  const words: Readonly<Record<RunOutcome, AppReport['outcome']>> = {
    passed: isListing ? 'listed' : passedWord(facts),
    failed: 'violated',
    inconclusive: 'inconclusive',
    unreachable: 'inconclusive',
    interrupted: 'interrupted',
  };
  const operations = isListing ? facts.operations : judgeCombinations(facts);
  return { ...facts, problems: problems.shown, operations, outcome: words[outcome], exitCode };
}

function passedWord({ shard, trials }: TestFacts): AppReport['outcome'] {
  return shard === undefined || trials.some(isAcceptable) ? 'passed' : 'empty';
}

/** Judges a saved test again. A stored pass must follow from the facts, and no other stored outcome becomes a pass. */
export function resultOfTest(report: AppReport): ChaosResult {
  const { outcome, exitCode } = report;
  const ending = {
    isInterrupted: outcome === 'interrupted',
    undoFailed: exitCode === exitCodes.undo,
  };
  const result = resultOf(report, problemsOfTest(report, outcome === 'listed').all, ending);
  if (outcome === 'passed' || judgeResult(result).outcome !== 'passed') return result;
  return { ...result, problems: [`it was recorded as ${outcome}`] };
}

/**
 * If the test ended early, that affects its unfinished and inconclusive faults. If it has none, that affects all
 * faults.
 */
function casesOf(
  test: TestFacts,
  problems: readonly AppProblem[],
  isInterrupted: boolean,
): readonly Case[] {
  const inconclusive = problems.flatMap(({ faults = [] }) => faults);
  const faults = [
    ...new Set([...test.faults, ...test.findings.map(({ fault }) => fault), ...inconclusive]),
  ];
  const open = faults.filter((fault) => isUnfinished(test, fault) || inconclusive.includes(fault));
  return faults.map((fault) => {
    const wasCutShort = open.length === 0 || open.includes(fault);
    const own = problems.filter((one) => one.faults?.includes(fault));
    const ends = wasCutShort ? problems.filter(isEarlyEnd) : [];
    return {
      ...caseOf(test, fault),
      problems: [...new Set([...own, ...ends].map(({ message }) => message))],
      invariantProblems: own.flatMap((one) => (one.invariant === undefined ? [] : one.message)),
      hint: [...problems.filter(isOfWholeTest), ...own][0]?.hint,
      endedAs: wasCutShort && isInterrupted ? 'interrupted' : undefined,
    };
  });
}

function isEarlyEnd({ code, faults, endedTest }: AppProblem): boolean {
  return (code === 'not-finished' || endedTest === true) && faults === undefined;
}

function isOfWholeTest(problem: AppProblem): boolean {
  return problem.faults === undefined && !isEarlyEnd(problem);
}

function resultOf(
  test: TestFacts,
  problems: readonly AppProblem[],
  { isInterrupted, undoFailed }: TestEnding,
): ChaosResult {
  const { runId, startedAt, merged, cluster, notChecked = [] } = test;
  return {
    runId,
    startedAt,
    lastStartedAt: merged?.lastStartedAt ?? startedAt,
    oldestTrialAt: test.trials.flatMap(({ savedBy }) => savedBy?.startedAt ?? []).sort()[0],
    cases: casesOf(test, problems, isInterrupted),
    problems: problems.filter(isOfWholeTest).map(({ message }) => message),
    // `test` does not start if a fault that the user named cannot run. A default one is due as well.
    omissions: test.skippedFaults.map(({ fault, reason, lacksPermission }) => ({
      name: fault,
      reason,
      isRequested: lacksPermission === true && test.progress.isDefault,
      lacksPermission,
    })),
    notChecked,
    lockUse: lockUseOf(test),
    cleanup: undoFailed || isLeftBroken(cluster) ? 'urgent' : 'done',
  };
}

function caseOf(test: TestFacts, fault: string): Omit<Case, 'problems'> {
  const { example, source, isSample } = test.origin ?? {};
  const trials = test.trials.filter((trial) => trial.fault === fault);
  const findings = test.findings.filter((finding) => finding.fault === fault);
  const untestedPairs = test.progress.untestedPairs
    .filter((one) => one.fault === fault)
    .reduce((sum, { count }) => sum + count, 0);
  const isLimited = test.progress.limitedFaults.includes(fault) && isSample !== true;
  const pausesMs = trials.flatMap(({ pausedMs }) => pausedMs ?? []);
  return {
    subject: test.name,
    title: titleOf(trials, untestedPairs),
    code: example === false ? 'program' : 'example',
    source,
    servers: serversOf(test),
    fault,
    circumstances: circumstancesOf(test, fault, trials),
    inapplicable: inapplicableIn(test),
    ...(isLimited && hasRunToEnd(test, fault) && { isLimited }),
    ...(pausesMs.length > 0 && { pausedMs: Math.max(...pausesMs) }),
    verdicts: [...findings.map(findingVerdict), ...heldVerdicts(test, trials, findings)],
    isPartial: isLimited || !isComplete(test, fault),
    isSample,
    keyTrial: findings.find(isFailure)?.trial ?? lastWriteTrial(trials)?.id,
    hasUnconfirmedViolation:
      trials.some(({ problem }) => problem?.code === 'not-repeated') ||
      findings.some(
        ({ confirmed, tolerated, unrepeated }) =>
          !confirmed && tolerated === undefined && unrepeated !== 'deadline',
      ),
  };
}

function hasRunToEnd(test: TestFacts, fault: string): boolean {
  return test.origin?.only === undefined && !isUnfinished(test, fault);
}

function titleOf(trials: TestFacts['trials'], untestedPairs: number): string {
  const passed = trials.filter(({ outcome }) => outcome === 'passed').length;
  const limit = untestedPairs === 0 ? '' : ` (${amount(untestedPairs, 'more ordering')} not run)`;
  return `${passed} of ${trials.length} trials passed${limit}${repeatText(trials)}`;
}

function repeatText(trials: readonly TrialReport[]): string {
  const count = trials.filter(({ unprovenAttempts }) => unprovenAttempts !== undefined).length;
  return count === 0 ? '' : ` (${count} repeated, because the fault was not proven at first)`;
}

/** The trial at the last write. There, a holder has passed every check that could stop it. */
function lastWriteTrial(trials: readonly TrialReport[]): TrialReport | undefined {
  const singles = trials.filter(
    (trial) =>
      isAcceptable(trial) &&
      (trial.pair ?? trial.timing) === undefined &&
      [undefined, 'replicated'].includes(trial.variant),
  );
  const writes = singles.filter(isLateWrite);
  return writes.findLast(({ blocked }) => blocked === undefined) ?? writes[0] ?? singles[0];
}

function findingVerdict({
  invariant,
  kind,
  confirmed,
  tolerated,
  toleratedAs,
  cause,
  rows,
}: Finding): CaseVerdict {
  const isTolerated = tolerated !== undefined;
  return {
    invariant,
    isDeclared: kind !== 'lock',
    verdict: confirmed || isTolerated ? 'violated' : 'inconclusive',
    expected: isTolerated ? 'violated' : 'held',
    because: tolerated,
    toleratedAs,
    cause: cause?.code,
    finding: findingText(rows?.[0], cause?.text),
  };
}

function heldVerdicts(
  { verdicts }: TestFacts,
  trials: readonly TrialReport[],
  findings: readonly Finding[],
): readonly CaseVerdict[] {
  return verdicts
    .filter(({ invariant }) => !findings.some((one) => one.invariant === invariant))
    .filter((verdict) => isJudgedThroughout(verdict, findings))
    .filter(({ invariant }) => trials.some((trial) => upholds(trial, invariant)))
    .map(({ invariant, builtIn }) => ({
      invariant,
      isDeclared: !builtIn,
      verdict: 'held',
      expected: 'held',
    }));
}

function circumstancesOf(
  test: TestFacts,
  fault: string,
  trials: readonly TrialReport[],
): readonly Circumstance[] {
  const decided = trials.filter(({ outcome }) => outcome === 'passed' || outcome === 'violated');
  if (decided.length === 0) return [];
  const overtaken = decided.filter(({ takeover }) => takeover);
  // A circumstance that is `true` here needs no evidence beyond the proof of its fault.
  const seen: Readonly<Record<Circumstance, boolean>> = {
    pause: true,
    'replica loss': true,
    failover: true,
    expiry: overtaken.some(({ expiry }) => expiry !== 'none'),
    takeover: overtaken.length > 0,
    resumption: overtaken.some(isLateWrite),
    'late release': hasLateRelease(test, trials),
    'second input': test.origin?.distinctB === true,
  };
  return traitsOf(fault).standsFor.filter((circumstance) => seen[circumstance]);
}

function isLateWrite({ point, timing, delivered }: TrialReport): boolean {
  return timing === undefined && point.writes && point.lockEffect === undefined && delivered;
}

/**
 * Whether A released and renewed while B held the lock, as far as it ever does either. A pair at that request also
 * counts if the expired session of A could not deliver it.
 */
function hasLateRelease(test: TestFacts, trials: readonly TrialReport[]): boolean {
  const tested = trials
    .filter(({ takeover }) => takeover)
    .filter((trial) => isAcceptable(trial) || trial.outcome === 'not-delivered')
    .flatMap(({ pair, point, lateEffects = [] }) => [...lateEffects, pair && point.lockEffect]);
  const usual = usualLockEffects(test);
  return usual.length > 0 && usual.every((effect) => tested.includes(effect));
}

function usualLockEffects({ points, lock }: TestFacts): readonly LockEffect[] {
  const has = (effect: LockEffect): boolean => points.some((one) => one.lockEffect === effect);
  return [
    ...(has('release') || lock.holdMs !== undefined ? (['release'] as const) : []),
    ...(has('renew') ? (['renew'] as const) : []),
  ];
}

/** What the program cannot do, by its runs without a fault. */
function inapplicableIn(test: TestFacts): NonNullable<Case['inapplicable']> {
  const leavesLock = test.lock.names.length > 0 && test.points.length > 0;
  return leavesLock && usualLockEffects(test).length === 0
    ? { 'late release': `it never released or renewed ${test.lock.names.join(', ')} in its work` }
    : {};
}

function isComplete(test: TestFacts, fault: string): boolean {
  if (test.origin?.isSample === true) return !isUnfinished(test, fault);
  const covered = coveredTrials(test);
  return (
    test.origin?.only === undefined &&
    !test.progress.parts.some(({ unfinishedFaults }) => unfinishedFaults?.includes(fault)) &&
    test.planned.every((spec) => spec.fault !== fault || covered.has(trialId(spec)))
  );
}

function serversOf({ lock, deployment, servers = [] }: TestFacts): CaseServers {
  const versions = servers.flatMap(({ product, version }) =>
    version === undefined ? [] : `${product} ${version}`,
  );
  return {
    kind: lock.system === 'none' ? undefined : lock.system,
    place: deployment?.place,
    target: deployment?.target,
    source: deployment?.source,
    versions: [...new Set(versions)],
  };
}
