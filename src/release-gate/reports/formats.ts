/** The wording of audit results, and an audit as JSON, as a document and as test cases. */
import {
  countsFrom,
  severities,
  stateOf,
  type AuditReport,
  type AuditResult,
  type Judgement,
  type ResultState,
} from '../../locks/model/audit/audit-report.ts';
import { schemaVersion, toJsonText } from '../../base/platform/terminal/json.ts';
import {
  blocksOf,
  list,
  paragraph,
  section,
  table,
  type CaseResult,
  type ReportDocument,
  type TestResults,
} from '../../base/reports/model.ts';
import { oneLine } from '../../base/reports/writers/terminal.ts';
import { withInstalledPages } from '../../base/platform/package-files.ts';

export const stateWords: Readonly<Record<ResultState, string>> = {
  fail: 'FAIL',
  unknown: 'UNKN',
  waived: 'WAIV',
  'not-applicable': 'n/a',
  pass: 'pass',
};
/** Actionable states come first. */
const stateOrder: readonly ResultState[] = ['fail', 'unknown', 'waived', 'pass', 'not-applicable'];

export function fixLines({ fix, expiredWaiver }: AuditResult): readonly string[] {
  return [
    `fix: ${withInstalledPages(fix)}`,
    ...(expiredWaiver === undefined ? [] : [`waiver: ${oneLine(expiredWaiver)}`]),
  ];
}

/** The fix for a failure, and its evidence. */
export function remedyLines(result: AuditResult): readonly string[] {
  const { judgement, severity, basis } = result;
  return [
    ...fixLines(result),
    `seen: ${evidenceText(judgement)}`,
    ...(basis === undefined
      ? []
      : [`severity ${severity}, because the lock purpose is ${oneLine(basis)}`]),
  ];
}

/** Sorts by state, then by descending severity. Ties keep the registry order. */
export function sorted(results: readonly AuditResult[]): readonly AuditResult[] {
  const rank = (result: AuditResult): number =>
    stateOrder.indexOf(stateOf(result)) * severities.length - severities.indexOf(result.severity);
  return [...results].sort((a, b) => rank(a) - rank(b));
}

/** The finding and its waiver, on one line. */
export function findingText(result: AuditResult): string {
  const { waiver } = result;
  if (waiver === undefined) return foundText(result);
  const { owner, expires, reason } = waiver;
  return `${oneLine(`waived until ${expires} by ${owner}: "${reason}"`)}; ${foundText(result)}`;
}

function foundText({ judgement, unknownAllowed }: AuditResult): string {
  switch (judgement.state) {
    case 'pass':
      return oneLine(judgement.found);
    case 'fail':
      return oneLine(`${judgement.found}; expected ${judgement.wanted}`);
    case 'unknown': {
      const allowed = unknownAllowed ? ' (allowed)' : '';
      return oneLine(`${judgement.reason}; ${judgement.remedy}${allowed}`);
    }
    case 'not-applicable':
      return oneLine(judgement.reason);
  }
}

export function evidenceText({ evidence }: Judgement): string {
  return oneLine(evidence.map(({ command, value }) => `${command}: ${value}`).join(' · '));
}

export function countsText({ results }: AuditReport): string {
  const count = (state: ResultState): number =>
    results.filter((result) => stateOf(result) === state).length;
  const waived = count('waived');
  return [
    `${count('pass')} passed`,
    `${count('fail')} failed`,
    `${count('unknown')} unknown`,
    ...(waived === 0 ? [] : [`${waived} waived`]),
    `${count('not-applicable')} not applicable`,
  ].join(' · ');
}

/** A single audit is the top-level object. Several are listed under `audits`. */
export function auditJson(reports: readonly AuditReport[], several = false): string {
  const [first] = reports;
  if (!several && first !== undefined) return toJsonText({ schemaVersion, ...auditObject(first) });
  return toJsonText({ schemaVersion, audits: reports.map(auditObject) });
}

function auditObject({ results, profileResults, ...head }: AuditReport): object {
  return {
    ...head,
    checks: results.map(checkObject),
    ...(profileResults && { profileChecks: profileResults.map(checkObject) }),
  };
}

function checkObject({ judgement, ...check }: AuditResult): object {
  return {
    ...check,
    ...judgement,
    ...(check.waiver === undefined ? {} : { state: 'waived', was: judgement.state }),
  };
}

export function auditDocument(report: AuditReport): ReportDocument {
  const results = sorted(report.results);
  const rows = results.map((one) => [
    stateWords[stateOf(one)],
    one.severity,
    one.id,
    one.title,
    findingText(one),
  ]);
  const fixes = results
    .filter((result) => stateOf(result) === 'fail')
    .map((result) => `${result.id}: ${remedyLines(result).join(' · ')}`);
  const title = `Audit of ${report.target}: ${report.verdict}`;
  const blocks = blocksOf([
    paragraph(`${countsText(report)}. Queried ${report.server} at ${report.at}.`),
    table(['', 'severity', 'check', '', 'found'], rows),
    section('What to do', [list(fixes)]),
  ]);
  return { title, verdict: title, blocks };
}

/**
 * One suite per target, one case per check. Findings that do not affect the exit code are skipped
 * cases.
 */
export function auditTestResults(reports: readonly AuditReport[]): TestResults {
  const suites = reports.map((report) => ({
    name: report.target,
    cases: report.results.map((result) => ({
      name: `${result.id} ${result.title}`,
      className: `audit.${result.severity}`,
      result: caseResult(result, report),
    })),
  }));
  return { name: 'fencepost audit', suites };
}

function caseResult(result: AuditResult, { failOn }: AuditReport): CaseResult | undefined {
  const state = stateOf(result);
  if (state === 'pass') return undefined;
  const message = `${stateWords[state]}: ${findingText(result)}`;
  const isBlocking = state === 'fail' || (state === 'unknown' && !result.unknownAllowed);
  if (!isBlocking || !countsFrom(failOn, result)) return { kind: 'skipped', message };
  return { kind: state === 'fail' ? 'failure' : 'error', message, details: remedyLines(result) };
}
