/** The cases of `run`, from a report of any version. */
import { withoutIsolation } from '../model/isolation.ts';
import { isLeftBroken } from '../model/cluster-report.ts';
import type { CellReport, ExecutionReport, RunReport } from '../model/run-report.ts';
import { caseOutcome, isContrary, judgeResult } from './outcome.ts';
import {
  circumstancesWhere,
  type Case,
  type CaseServers,
  type CaseVerdict,
  type ChaosResult,
  type TestedCode,
  findingText,
} from './result.ts';
import { schemeOf } from '../../base/domain/provenance.ts';
import type { Circumstance } from '../fault-table/traits.ts';
import { traitsOf } from '../fault-table/table.ts';
import { controlProblems } from './controls.ts';
import { isProven } from './proof.ts';

type RunFacts = Omit<RunReport, 'outcome' | 'exitCode'>;

export function withRunOutcome(facts: RunFacts): RunReport {
  return { ...facts, ...judgeResult(resultOfRun(facts)) };
}

/** @param ownWorkers the scenarios that ran the team's worker, which only the plan shows */
export function resultOfRun(report: RunFacts, ownWorkers: readonly string[] = []): ChaosResult {
  const { runId, startedAt, merged, cells, cluster, undoFailed } = report;
  return {
    runId,
    startedAt,
    lastStartedAt: merged?.lastStartedAt ?? startedAt,
    cases: cells.map((cell) => caseOf(cell, report, ownWorkers)),
    problems: (merged?.problems ?? []).map(({ message }) => message),
    omissions: report.notApplicable.map(({ scenario, reason, requested, lacksPermission }) => ({
      name: scenario,
      reason,
      isRequested: requested === true,
      lacksPermission,
    })),
    notChecked: [
      ...(report.lacksIsolation === true ? [withoutIsolation] : []),
      ...neverFailed(cells).map((name) => `whether the invariant "${name}" can ever fail`),
      ...new Set(cells.flatMap(({ orders }) => orders?.leftOut ?? [])),
      ...[...new Set(cells.flatMap(({ orders }) => orders?.dependent ?? []))].map(
        (name) =>
          `a pause or crash during "${name}", which has nothing to do after setup (add rows for it there)`,
      ),
    ],
    cleanup: isLeftBroken(cluster) ? 'urgent' : undoFailed ? 'failed' : 'done',
  };
}

/** The invariants that no control could violate. A violation under a fault also shows that an invariant can fail. */
function neverFailed(cells: readonly CellReport[]): readonly string[] {
  const failed = new Set(cells.filter(({ outcome }) => outcome === 'failed').map(subjectOf));
  const controls = cells
    .filter((cell) => !failed.has(subjectOf(cell)))
    .flatMap((cell) => cell.controls);
  return [...new Set(controls.flatMap((control) => control.neverFailed ?? []))];
}

function titleOf({ orders, title }: CellReport): string {
  return orders?.firstViolation?.title ?? title;
}

function subjectOf({ situation, scenario }: CellReport): string {
  return situation?.scenario ?? scenario;
}

function caseOf(cell: CellReport, report: RunFacts, ownWorkers: readonly string[]): Case {
  const { main, situation, outcome, column } = cell;
  const subject = subjectOf(cell);
  const verdicts = main === undefined ? [] : caseVerdicts(main);
  const problems = [...new Set([...cell.problems, ...missingEvidence(cell)])];
  if (outcome !== 'passed' && caseOutcome({ verdicts, problems }) === 'passed')
    problems.push(`it was recorded as ${outcome}`);
  return {
    subject,
    title: titleOf(cell),
    code: ownWorkers.includes(subject) ? 'worker' : builtInWorkerCode(cell),
    source: report.sources?.[subject],
    servers: serversOf(cell, report),
    column,
    fault: situation && (situation.fault ?? noFault),
    circumstances: circumstancesOf(cell),
    verdicts,
    problems,
    isPartial: false,
    endedAs: outcome === 'interrupted' || outcome === 'unreachable' ? outcome : undefined,
  };
}

/** The `fault` of the generated script in which the workers take turns. */
export const noFault = 'no fault';

function builtInWorkerCode({ situation, main }: CellReport): TestedCode {
  return (situation ?? main?.statements) === undefined ? 'example' : 'statements';
}

/**
 * An invariant that unexpectedly held counts only if the evidence is complete. A clock step invalidates
 * violations, because it changes when leases expire.
 */
export function caseVerdicts(main: ExecutionReport): readonly CaseVerdict[] {
  return main.invariants
    .filter(({ reportOnly }) => !reportOnly)
    .map(({ invariant, verdict, expected, because, rows, origin }) => {
      const counts =
        main.problems.length === 0 ||
        !isContrary({ verdict, expected }) ||
        (verdict === 'violated' && main.clockStepMs === undefined);
      const counted = counts ? verdict : 'inconclusive';
      const finding = findingText(rows?.[0], verdict === 'violated' ? main.advice : undefined);
      const isDeclared = origin !== 'added';
      return { invariant, isDeclared, verdict: counted, expected, because, finding };
    });
}

function missingEvidence({ main, situation, controls }: CellReport): readonly string[] {
  if (main === undefined) return ['its steps did not run'];
  const problems = [...main.problems, ...controlProblems(main, controls)];
  if (main.protection !== undefined) return problems;
  const needsFault = situation?.fault !== undefined;
  return [
    ...problems,
    ...main.faults.flatMap(({ fault, proven, evidence }) =>
      proven && isProven(evidence) ? [] : `${fault} is not proven`,
    ),
    ...(needsFault && main.faults.length === 0 ? ['its fault was not injected'] : []),
    ...(main.invariants.length === 0 ? ['no invariant was checked'] : []),
  ];
}

function circumstancesOf({ main, situation }: CellReport): readonly Circumstance[] {
  // If the servers refused the lock, no work was done.
  if (main === undefined || main.protection !== undefined) return [];
  const proven = (circumstance: Circumstance): boolean =>
    main.faults.some((one) => one.proven && traitsOf(one.fault).standsFor.includes(circumstance));
  const decided = (name: string, verdicts = ['held', 'violated']): boolean =>
    main.invariants.some(
      (one) => one.invariant === name && one.origin !== 'custom' && verdicts.includes(one.verdict),
    );
  // The generated steps of these faults wait for the lease to end, let B acquire, and let A go on.
  const outlived =
    situation?.fault !== undefined &&
    traitsOf(situation.fault).standsFor.includes('takeover') &&
    (main.steps.length > 0 || proven('takeover')) &&
    main.steps.every(({ status }) => status === 'done');
  const takeover = outlived || decided('takeover', ['held']);
  return circumstancesWhere({
    pause: proven('pause'),
    expiry: takeover,
    takeover,
    resumption: proven('pause') && (outlived || decided('no-stale-write-accepted')),
    'replica loss': proven('replica loss'),
    failover: proven('failover'),
    'late release': decided('no-foreign-release'),
  });
}

function serversOf(cell: CellReport, { deployment, compose, cluster }: RunFacts): CaseServers {
  // Statements with `protocol: none` use no lock service, even if other cells of the run do.
  if (cell.situation && cell.protocol === 'none')
    return { kind: undefined, place: undefined, versions: [] };
  const kind = cell.kind ?? schemeOf(cell.target);
  const evident = compose ? 'compose' : cluster && 'live';
  const { place = evident, target = cell.target, versions, source } = deployment ?? {};
  return { kind, place, target, source, versions: [versions?.[kind ?? ''] ?? []].flat() };
}
