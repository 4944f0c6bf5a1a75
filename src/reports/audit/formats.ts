/** Renders complete audits as JSON, Markdown and JUnit XML. */
import {
  countsFrom,
  severities,
  stateOf,
  type AuditReport,
  type AuditResult,
  type Judgement,
  type ResultState,
} from '../../domain/audit/audit-report.ts';
import { escapeMarkdown, escapeXml, printable } from '../../platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../platform/terminal/json.ts';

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
    `fix: ${fix}`,
    ...(expiredWaiver === undefined ? [] : [`waiver: ${clean(expiredWaiver)}`]),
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
      : [`severity ${severity}, because the lock purpose is ${clean(basis)}`]),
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
  return `${clean(`waived until ${expires} by ${owner}: "${reason}"`)}; ${foundText(result)}`;
}

function foundText({ judgement, unknownAllowed }: AuditResult): string {
  switch (judgement.state) {
    case 'pass':
      return clean(judgement.found);
    case 'fail':
      return clean(`${judgement.found}; expected ${judgement.wanted}`);
    case 'unknown': {
      const allowed = unknownAllowed ? ' (allowed)' : '';
      return clean(`${judgement.reason}; ${judgement.remedy}${allowed}`);
    }
    case 'not-applicable':
      return clean(judgement.reason);
  }
}

export function evidenceText({ evidence }: Judgement): string {
  return clean(evidence.map(({ command, value }) => `${command}: ${value}`).join(' · '));
}

/** Escapes control characters and joins lines. */
export function clean(text: string): string {
  return printable(text).replaceAll('\n', ' ');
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

function auditObject({ results, ...head }: AuditReport): object {
  const checks = results.map(({ judgement, ...check }) => ({
    ...check,
    ...judgement,
    ...(check.waiver === undefined ? {} : { state: 'waived', was: judgement.state }),
  }));
  return { ...head, checks };
}

/** For pull requests and tickets. */
export function auditMarkdown(report: AuditReport): string {
  const results = sorted(report.results);
  const rows = results.map((result) =>
    [stateWords[stateOf(result)], result.severity, result.id, result.title].concat(
      findingText(result),
    ),
  );
  const fixes = results.flatMap((result) =>
    stateOf(result) === 'fail'
      ? [`- ${result.id}: ${escapeMarkdown(remedyLines(result).join(' · '))}`]
      : [],
  );
  return [
    `# Audit of ${escapeMarkdown(report.target)}: ${report.verdict}`,
    '',
    escapeMarkdown(`${countsText(report)}. Queried ${report.server} at ${report.at}.`),
    '',
    '| | severity | check | | found |',
    '| --- | --- | --- | --- | --- |',
    ...rows.map((row) => `| ${row.map(escapeMarkdown).join(' | ')} |`),
    ...(fixes.length === 0 ? [] : ['', '## What to do', '', ...fixes]),
    '',
  ].join('\n');
}

/**
 * One suite per target, one case per check. Findings that do not affect the exit code are skipped
 * cases.
 */
export function auditJunit(reports: readonly AuditReport[]): string {
  const suites = reports.map(suiteOf);
  const all = suites.flatMap(({ kinds }) => kinds);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    // The JUnit schema allows `skipped` on <testsuite>, but not on <testsuites>.
    `<testsuites name="fencepost audit" ${countsOf(all)}>`,
    ...suites.flatMap(({ lines }) => lines),
    '</testsuites>',
    '',
  ].join('\n');
}

function suiteOf(report: AuditReport): {
  readonly kinds: readonly (Problem | undefined)[];
  readonly lines: readonly string[];
} {
  const kinds = report.results.map((result) => problemOf(result, report));
  const skipped = kinds.filter((kind) => kind === 'skipped').length;
  const name = escapeXml(report.target);
  const lines = [
    `  <testsuite name="${name}" ${countsOf(kinds)} skipped="${skipped}">`,
    ...report.results.map((result, at) => caseXml(result, kinds[at])),
    '  </testsuite>',
  ];
  return { kinds, lines };
}

function countsOf(kinds: readonly (Problem | undefined)[]): string {
  const count = (wanted: Problem): number => kinds.filter((kind) => kind === wanted).length;
  return `tests="${kinds.length}" failures="${count('failure')}" errors="${count('error')}"`;
}

type Problem = 'failure' | 'error' | 'skipped';

function problemOf(result: AuditResult, { failOn }: AuditReport): Problem | undefined {
  const state = stateOf(result);
  if (state === 'pass') return undefined;
  if (!countsFrom(failOn, result) || state === 'not-applicable') return 'skipped';
  if (state === 'fail') return 'failure';
  return state === 'waived' || result.unknownAllowed ? 'skipped' : 'error';
}

function caseXml(result: AuditResult, kind: Problem | undefined): string {
  const { id, title, severity } = result;
  const head = `    <testcase classname="audit.${severity}" name="${escapeXml(`${id} ${title}`)}"`;
  if (kind === undefined) return `${head}/>`;
  const message = `${stateWords[stateOf(result)]}: ${findingText(result)}`;
  if (kind === 'skipped') return `${head}><skipped message="${escapeXml(message)}"/></testcase>`;
  const text = escapeXml(remedyLines(result).join('\n'));
  return `${head}><${kind} message="${escapeXml(message)}">${text}</${kind}></testcase>`;
}
