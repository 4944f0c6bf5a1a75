/** The cases of `test`, from a report of any version: one for each fault. */
import { exitCodes } from '../errors.ts';
import {
  builtInInvariants,
  trialId,
  type AppReport,
  type Finding,
  type TrialReport,
} from '../run/app-report.ts';
import { isAcceptable } from '../run/app-verdicts.ts';
import { isLeftBroken } from '../run/cluster-report.ts';
import { judgeResult } from './outcome.ts';
import {
  type Case,
  type CaseServers,
  type CaseVerdict,
  type ChaosResult,
  findingText,
} from './result.ts';
import type { Circumstance } from '../faults/traits.ts';
import { traitsOf } from '../faults/table.ts';

export type TestFacts = Omit<AppReport, 'outcome' | 'exitCode'>;

export interface TestEnding {
  readonly isInterrupted: boolean;
  readonly undoFailed: boolean;
}

export function withTestOutcome(facts: TestFacts, ending: TestEnding): AppReport {
  const { outcome, exitCode } = judgeResult(resultOf(facts, ending));
  const words = { failed: 'violated', unreachable: 'inconclusive' } as const;
  const word = outcome === 'failed' || outcome === 'unreachable' ? words[outcome] : outcome;
  return { ...facts, outcome: word, exitCode };
}

export function resultOfTest(report: AppReport): ChaosResult {
  return resultOf(report, {
    isInterrupted: report.outcome === 'interrupted',
    undoFailed: report.exitCode === exitCodes.undo,
  });
}

function resultOf(test: TestFacts, { isInterrupted, undoFailed }: TestEnding): ChaosResult {
  const { runId, startedAt, merged, cluster, notChecked = [] } = test;
  const faults = new Set([...test.faults, ...test.findings.map(({ fault }) => fault)]);
  const endedAs = isInterrupted ? 'interrupted' : undefined;
  return {
    runId,
    startedAt,
    lastStartedAt: merged?.lastStartedAt ?? startedAt,
    cases: [...faults].map((fault) => ({ ...caseOf(test, fault), endedAs })),
    problems: test.problems.map(({ message }) => message),
    // `test` does not start if a fault that the user named cannot run.
    omissions: test.skippedFaults.map(({ fault, reason, lacksPermission }) => ({
      name: fault,
      reason,
      isRequested: false,
      lacksPermission,
    })),
    notChecked,
    cleanup: undoFailed || isLeftBroken(cluster) ? 'urgent' : 'done',
  };
}

function caseOf(test: TestFacts, fault: string): Case {
  const { name, origin } = test;
  const trials = test.trials.filter((trial) => trial.fault === fault);
  const findings = test.findings.filter((finding) => finding.fault === fault);
  const passed = trials.filter(({ outcome }) => outcome === 'passed').length;
  const limits = test.notCovered.filter((note) => note.includes(`${fault} pair`));
  return {
    subject: name,
    title: [`${passed} of ${trials.length} trials passed`, ...limits].join('. '),
    code: origin?.example === false ? 'program' : 'example',
    source: origin?.source,
    servers: serversOf(test),
    fault,
    circumstances: circumstancesOf(test, fault, trials),
    verdicts: [...findings.map(findingVerdict), ...heldVerdicts(test, trials, findings)],
    problems: [],
    isPartial: !isComplete(test, fault),
  };
}

function findingVerdict({
  invariant,
  kind,
  confirmed,
  tolerated,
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
    cause: cause?.code,
    finding: findingText(rows?.[0], cause?.text),
  };
}

/** In the oldest reports, every trial checked every invariant. */
function heldVerdicts(
  { invariants, verdicts }: TestFacts,
  trials: readonly TrialReport[],
  findings: readonly Finding[],
): readonly CaseVerdict[] {
  const exercised = new Set(
    trials.filter(isAcceptable).flatMap((one) => one.exercised ?? invariants),
  );
  const all =
    verdicts ??
    invariants.map((invariant) => ({
      invariant,
      builtIn: builtInInvariants.some((one) => one === invariant),
    }));
  for (const { invariant } of findings) exercised.delete(invariant);
  return all
    .filter(({ invariant }) => exercised.has(invariant))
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
  // The proof of the fault is enough for those that are always true.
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

/** Only in a pair does B still hold the lock when A resumes. An expired session cannot deliver its request. */
function hasLateRelease({ points }: TestFacts, trials: readonly TrialReport[]): boolean {
  const tested = trials
    .filter(
      ({ pair, takeover, outcome }) =>
        pair !== undefined && takeover && ['passed', 'not-delivered'].includes(outcome),
    )
    .map(({ point }) => point.lockEffect);
  const renews = points.some(({ lockEffect }) => lockEffect === 'renew');
  return tested.includes('release') && (!renews || tested.includes('renew'));
}

function isComplete({ origin, planned, trials, equivalent }: TestFacts, fault: string): boolean {
  const ran = new Set([...trials.map(({ id }) => id), ...(equivalent?.points ?? [])]);
  return (
    origin?.only === undefined &&
    planned.every((spec) => spec.fault !== fault || ran.has(trialId(spec)))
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
