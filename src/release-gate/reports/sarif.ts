/**
 * Renders an audit as SARIF 2.1.0 for code scanning. GitHub shows every result as an alert, whatever
 * its kind or suppression, so passed, inapplicable and waived checks are properties of the run.
 */
import {
  stateOf,
  type AuditReport,
  type AuditResult,
  type ResultState,
  type Severity,
} from '../../locks/model/audit/audit-report.ts';
import { findingText } from './formats.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { toJsonText } from '../../base/platform/terminal/json.ts';

const levels: Readonly<Record<Severity, 'note' | 'warning' | 'error'>> = {
  low: 'note',
  med: 'warning',
  high: 'error',
  crit: 'error',
};

const kinds: Readonly<Record<Exclude<ResultState, 'waived'>, string>> = {
  pass: 'pass',
  fail: 'fail',
  unknown: 'open',
  'not-applicable': 'notApplicable',
};

/** GitHub requires a path in the repository, and rejects a URL. The file need not exist. */
const location = { artifactLocation: { uri: 'fencepost.profile.yaml' }, region: { startLine: 1 } };

/**
 * Emits one SARIF run per target.
 * @param tool the fencepost version
 */
export function auditSarif(reports: readonly AuditReport[], tool: string): string {
  return toJsonText({
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    version: '2.1.0',
    runs: reports.map((report) => ({
      ...runOf(report, tool),
      // GitHub rejects several runs of one category.
      ...(reports.length > 1 && { automationDetails: { id: `fencepost/${report.target}/` } }),
    })),
  });
}

function runOf(report: AuditReport, tool: string): object {
  const driver = {
    name: 'fencepost',
    version: tool,
    rules: report.results.map(rule),
  };
  const resultsWhere = (isAlert: boolean): readonly object[] =>
    report.results.flatMap((result, index) =>
      ['fail', 'unknown'].includes(stateOf(result)) === isAlert
        ? sarifResult(result, index, report)
        : [],
    );
  return {
    tool: { driver },
    invocations: [{ executionSuccessful: true, endTimeUtc: report.at }],
    results: resultsWhere(true),
    properties: { target: report.target, otherResults: resultsWhere(false) },
  };
}

function rule({ id, title, severity, why, fix }: AuditResult): object {
  return {
    id,
    name: title,
    shortDescription: { text: title },
    fullDescription: { text: why },
    help: { text: fix },
    defaultConfiguration: { level: levels[severity] },
    properties: { severity },
  };
}

function sarifResult(result: AuditResult, ruleIndex: number, report: AuditReport): object {
  const { id, judgement, severity, waiver } = result;
  const failed = judgement.state === 'fail';
  return {
    ruleId: id,
    ruleIndex,
    kind: kinds[judgement.state],
    // SARIF allows a level only on failures.
    level: failed ? levels[severity] : 'none',
    message: { text: `${report.target}: ${findingText(result)}` },
    locations: [
      {
        physicalLocation: location,
        logicalLocations: [
          { name: report.server, fullyQualifiedName: report.target, kind: 'resource' },
        ],
      },
    ],
    // GitHub reads only the second. Without it, all results become one alert.
    partialFingerprints: {
      'checkOnTarget/v1': `${id}@${report.target}`,
      primaryLocationLineHash: `${id}@${report.target}`,
    },
    ...(waiver === undefined ? {} : { suppressions: [suppression(waiver)] }),
    properties: {
      state: stateOf(result),
      evidence: judgement.evidence.map(({ command, value }) => printable(`${command}: ${value}`)),
    },
  };
}

function suppression({ owner, expires, reason }: NonNullable<AuditResult['waiver']>): object {
  const justification = `${owner}, until ${expires}: ${reason}`;
  return { kind: 'external', status: 'accepted', justification: printable(justification) };
}
