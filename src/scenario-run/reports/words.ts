/** The wording that all formats of a run report share. */
import { inapplicable, notPermitted } from '../../chaos/reports/invariant-table.ts';
import type {
  CellReport,
  ControlReport,
  InvariantReport,
  NotApplicable,
  RunReport,
} from '../../chaos/model/run-report.ts';
import type { Verdict } from '../../chaos/model/verdict.ts';
import { shardSummary } from '../../chaos/model/shard.ts';
import type { TonedText } from '../../base/reports/model.ts';
import { problemText } from '../../chaos/reports/problem-text.ts';
import { clusterText, isolationLines } from '../../chaos/model/cluster-report.ts';
import { composeLines } from '../../chaos/model/compose-report.ts';
import { resultOfRun } from '../../chaos/result/of-run.ts';
import { isAcceptedViolation, isContrary } from '../../chaos/result/outcome.ts';
import { amount, listOf } from '../../base/domain/amount.ts';
import type { CaseVerdict, ChaosResult, Omission } from '../../chaos/result/result.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { withoutCounterparts } from '../../chaos/model/core.ts';
import { omissionSummary } from '../../chaos/reports/opening.ts';

export const verdictWords: Readonly<Record<Verdict, string>> = {
  held: 'held',
  violated: 'VIOLATED',
  'not-exercised': 'not tested',
  inconclusive: 'inconclusive',
};

/** `held`, `violated, as expected`, `held, expected violated` … */
export function verdictText({ verdict, expected, reportOnly }: InvariantReport): string {
  const word = verdictWords[verdict];
  if (reportOnly) return `${word.toLowerCase()} (report only)`;
  if (verdict === expected) return expected === 'held' ? word : `${verdict}, as expected`;
  return expected === 'held' ? word : `${word}, expected ${expected}`;
}

const controlWords: Readonly<Record<ControlReport['result'], string>> = {
  'went-red': 'failed as expected',
  'not-needed': 'nothing violated',
  'stayed-green': 'DID NOT FAIL',
  prevented: 'prevented by design',
  'not-run': 'not run',
  inconclusive: 'inconclusive',
};

export function controlText({ result }: ControlReport): string {
  return controlWords[result];
}

export function isControlPassed({ result }: ControlReport): boolean {
  return result === 'went-red' || result === 'not-needed' || result === 'prevented';
}

export function seconds(ms: number): string {
  return (ms / 1000).toFixed(2);
}

/**
 * `paused-holder-resumes on redis`, plus the round if there are several, and the cell's own seed if
 * any.
 */
export function cellName(cell: CellReport, report: RunReport): string {
  const rounds = report.cells.some(({ round }) => round > 1);
  const seed = cell.seed === undefined ? '' : `, seed ${cell.seed}`;
  return `${placedName(cell)}${rounds ? `, round ${cell.round}` : ''}${seed}`;
}

/** `wallet on redis`. The column `none` has no lock service to name. */
export function placedName({ scenario, column }: Pick<CellReport, 'scenario' | 'column'>): string {
  return column === 'none' ? `${scenario} without a lock service` : `${scenario} on ${column}`;
}

export function omissionWord({ lacksPermission, requested }: NotApplicable): string {
  return (lacksPermission ?? requested) === true ? notPermitted : inapplicable;
}

/** One line for each cell that did not run, such as `primary-lost on etcd: REASON`, by `omissionWord`. */
export function omissionLines({
  notApplicable,
}: RunReport): ReadonlyMap<string, readonly string[]> {
  const groups = [...groupBy(notApplicable, omissionWord)].map(
    ([word, all]) =>
      [word.replace('not', 'Not'), all.map((one) => `${placedName(one)}: ${one.reason}`)] as const,
  );
  return new Map(groups);
}

/** A scenario that ran on another column is left out only where it was not permitted. */
function omissionsOf(report: RunReport): readonly Omission[] {
  const { cells, notApplicable } = withoutCounterparts(report);
  const ran = new Set(cells.map(({ scenario }) => scenario));
  return notApplicable.flatMap((one) => {
    const { scenario, reason, requested, lacksPermission } = one;
    if (ran.has(scenario) && (lacksPermission ?? requested) !== true) return [];
    const name = ran.has(scenario) ? placedName(one) : scenario;
    return { name, reason, isRequested: requested === true };
  });
}

/** The verdict of every report. */
export function summarySpan(report: RunReport): TonedText {
  const result = resultOfRun(report);
  const risk = report.outcome === 'passed' ? riskText(result) : undefined;
  const isGood = report.outcome === 'passed' || report.outcome === 'empty';
  const hasViolation = result.cases.some(({ verdicts }) => verdicts.some(isAcceptedViolation));
  const took = `${(report.tookMs / 1000).toFixed(1)} s${undoText(report)}`;
  return {
    text: [
      ...(risk === undefined ? [outcomeText(report, result)] : [risk, ...untestedText(report)]),
      ...shardSummary(report),
      ...omissionSummary({ ...result, omissions: omissionsOf(report) }),
      took,
    ].join(' · '),
    tone: isGood ? (hasViolation ? 'warn' : 'good') : 'bad',
  };
}

function undoText({ undoFailed, cluster }: RunReport): string {
  if (cluster?.lostData === true) return ' · THE CLUSTER HAS LOST DATA';
  return undoFailed ? ' · a fault was not undone: run fencepost heal' : '';
}

/** In the lab, an expected violation is a demonstration. On the team's servers, it can happen in production. */
function riskText({ cases }: ChaosResult): string | undefined {
  const names = cases
    .filter(({ servers: { place } }) => place === 'live' || place === 'compose')
    .flatMap(({ verdicts }) =>
      verdicts.filter(isAcceptedViolation).map(({ invariant }) => invariant),
    );
  return names.length === 0
    ? undefined
    : `RISK: your servers violate ${[...new Set(names)].join(', ')}, as the scenario expects`;
}

/** Undefined unless an invariant was violated unexpectedly. */
export function findingSpan({ cases }: ChaosResult): TonedText | undefined {
  const texts = cases.flatMap(({ verdicts, title, subject }) =>
    verdicts
      .filter((one) => isContrary(one) && one.verdict === 'violated')
      .map(({ invariant }) => `VIOLATED ${invariant} in ${subject}: ${title}`),
  );
  return texts[0] === undefined ? undefined : { text: texts[0], tone: 'bad' };
}

/** Counts what a pass left out for lack of a permission. Empty if there is nothing. */
function untestedText({ cells, notApplicable }: RunReport): readonly string[] {
  const files = new Set(cells.map(({ situation }) => situation?.scenario));
  const nouns = groupBy(
    notApplicable.filter(({ lacksPermission }) => lacksPermission === true),
    ({ scenario }) => (files.has(scenario.split('.')[0]) ? 'fault' : 'scenario'),
  );
  const counts = [...nouns].map(([noun, all]) => amount(all.length, noun));
  return counts.length === 0 ? [] : [`${counts.join(' and ')} NOT TESTED, for lack of permission`];
}

/** Statements without a lock service run with no workers, so no fault is injected. */
function faultsText(report: RunReport): string {
  const { cells } = report;
  const simulated = cells.filter(
    ({ situation, main }) => situation !== undefined && main?.steps.length === 0,
  );
  const [untested] = untestedText(report);
  if (untested !== undefined) return untested;
  if (simulated.length === 0) return 'every fault took effect';
  if (simulated.length === cells.length)
    return 'faults were simulated by the ordering of statements';
  const names = new Set(simulated.flatMap(({ situation }) => situation?.scenario ?? []));
  return `the faults of ${listOf([...names])} were simulated; the others took effect`;
}

function outcomeText(report: RunReport, { cases }: ChaosResult): string {
  const verdicts = cases.flatMap((one) => one.verdicts);
  switch (report.outcome) {
    case 'passed':
      if (report.cells.every(({ main }) => main?.protection !== undefined))
        return 'the lock was refused, so it could not be lost';
      return verdicts.some(isAcceptedViolation)
        ? `PASSED, with the expected violations · ${faultsText(report)}`
        : `PASSED · ${faultsText(report)}`;
    case 'empty':
      return 'no scenario was assigned to this shard';
    case 'failed':
      return failureText(verdicts.filter(isContrary));
    case 'inconclusive':
      return report.notApplicable.some(({ requested }) => requested)
        ? 'INCONCLUSIVE: a requested fault was not permitted'
        : 'INCONCLUSIVE: evidence is missing';
    case 'unreachable':
      return 'the target could not be reached';
    case 'interrupted':
      return report.undoFailed ? 'interrupted' : 'interrupted; everything was undone';
  }
}

function failureText(contrary: readonly CaseVerdict[]): string {
  const violated = contrary.filter(({ verdict }) => verdict === 'violated');
  if (violated.length > 0) return `VIOLATED ${listOf(violated.map(({ invariant }) => invariant))}`;
  return contrary.length > 0
    ? `FAILED: ${listOf(contrary.map(({ invariant }) => invariant))} held, but a violation was expected`
    : 'FAILED';
}

/** The invariants of a cell that have an unexpected verdict. */
export function unexpected(cell: CellReport): readonly InvariantReport[] {
  return (cell.main?.invariants ?? []).filter(
    ({ reportOnly, verdict, expected }) => !reportOnly && verdict !== expected,
  );
}

/** Groups cells by scenario, in run order. */
export function byScenario(report: RunReport): ReadonlyMap<string, readonly CellReport[]> {
  return groupBy(report.cells, ({ scenario }) => scenario);
}

/**
 * Counts the operations that too few replicas confirmed, including in controls. Undefined if no
 * confirmation is required.
 */
export function shortfallText({ main, controls }: CellReport): string | undefined {
  const counts = [main, ...controls.map(({ arm: execution }) => execution)].flatMap(
    (execution) => execution?.shortfalls ?? [],
  );
  if (counts.length === 0) return undefined;
  const total = counts.reduce((sum, one) => sum + one, 0);
  return total === 0 ? 'none' : `${total} operations`;
}

/** One line for each execution that was retried, and for each problem of merged shards. */
export function warningLines(report: RunReport): readonly string[] {
  return [...retryLines(report), ...(report.merged?.problems ?? []).map(problemText)];
}

/** What the deployment did: what protected a lock, what an isolated server accepted, and the state of a live cluster. */
export function deploymentLines({ cells, cluster, compose }: RunReport): readonly string[] {
  const protections = new Set(cells.flatMap(({ main }) => main?.protection ?? []));
  const faults = cells.flatMap(({ main }) => main?.faults ?? []);
  return [
    ...[...protections].map((text) => `${text}.`),
    ...isolationLines(faults.flatMap(({ isolation }) => isolation ?? [])),
    ...(compose ? composeLines(compose) : []),
    ...(cluster ? [clusterText(cluster)] : []),
  ];
}

function retryLines(report: RunReport): readonly string[] {
  return report.cells.flatMap((cell) =>
    [cell.main, ...cell.controls.map(({ arm: execution }) => execution)].flatMap((execution) =>
      execution?.firstAttempt === undefined
        ? []
        : [
            `retried ${cellName(cell, report)} (${execution.arm}) once: ${execution.firstAttempt.reasons.join(', ')}`,
          ],
    ),
  );
}

/** The problems of a cell, followed by its reason codes. */
export function problemTexts({ problems, reasons = [] }: CellReport): readonly string[] {
  return reasons.length === 0 ? problems : [...problems, `reason codes: ${reasons.join(', ')}`];
}
