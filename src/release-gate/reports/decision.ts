/** The headline of the checklist, and the waivers that it still needs. */
import {
  distinctRisks,
  type ChecklistReport,
  type PointResult,
  type Risk,
  type SourceResult,
} from '../model/checklist.ts';
import type { TonedText } from '../../base/reports/model.ts';
import { violationText } from '../../chaos/reports/invariant-table.ts';
import { amount } from '../../base/domain/amount.ts';
import { mergeBy } from '../../base/domain/group-by.ts';

const testsWords: Readonly<Record<ChecklistReport['verdict'], string>> = {
  passed: 'passed',
  failed: 'failed',
  unanswered: 'are incomplete',
};
const proposedWaiverMs = 30 * 86_400_000;

export function waiversTitle({ waiversFile }: ChecklistReport): string {
  const action =
    waiversFile === undefined
      ? 'save this as fencepost.waivers.yaml beside the checklist'
      : `add this to ${waiversFile}`;
  return `Fix each risk, or accept it: ${action}, and replace each TODO.`;
}

export function pointsText(numbers: readonly number[]): string {
  const sorted = [...new Set(numbers)].sort((a, b) => a - b);
  return `${sorted.length === 1 ? 'question' : 'questions'} ${sorted.join(', ')}`;
}

/** Whether to ship. With `--tests-only`, it never says "Ship". */
export function decisionSpan(report: ChecklistReport): TonedText {
  const { service, verdict, testsVerdict, points, findings } = report;
  const tolerated = toleratedTexts(findings);
  if (testsVerdict !== undefined) {
    const note = tolerated.length === 0 ? '' : `: ${tolerated.join('; ')}`;
    return {
      text: `The tests of ${service} ${testsWords[testsVerdict]}${note}. The deployment was not audited`,
      tone: testsVerdict === 'passed' ? 'warn' : 'bad',
    };
  }
  if (verdict === 'failed') {
    const violations = violationText(report.invariantResults);
    const reasons = violations
      ? [violations + earlierBuildNote(report), ...tolerated]
      : [...tolerated, failedPointsText(points)];
    return { text: `Do not ship ${service}: ${reasons.join('; ')}`, tone: 'bad' };
  }
  if (verdict === 'unanswered')
    return {
      text: `Do not ship ${service} yet: ${[...tolerated, ...openTexts(report)].join('; ')}`,
      tone: 'bad',
    };
  const waived = findings.length === 0 ? '' : `, with ${waivedText(findings)}`;
  const limits = limitsOf(report);
  const limit = limits.length === 0 ? '' : ` (${limits.join('; ')})`;
  return {
    text: `Ship ${service}: ${[...tolerated, `every question is answered${waived}${limit}`].join('; ')}`,
    tone: tolerated.length + limits.length === 0 ? 'good' : 'warn',
  };
}

export function waivedText(findings: readonly Risk[]): string {
  const waived = distinctRisks(findings.filter(({ waiver }) => waiver !== undefined));
  return `${amount(waived.length, 'risk')} waived`;
}

function unwaivedRisks(findings: readonly Risk[]): readonly Risk[] {
  return distinctRisks(findings.filter(({ waiver }) => waiver === undefined));
}

function toleratedTexts(findings: readonly Risk[]): readonly string[] {
  const violations = findings.flatMap(({ violation, waiver }) =>
    violation
      ? { ...violation, note: waiver ? 'tolerated and waived' : 'tolerated, but not waived' }
      : [],
  );
  return mergeBy(
    violations,
    ({ invariant, note }) => `${invariant} ${note}`,
    ({ invariant, note }, same) => {
      const faults = [...new Set(same.flatMap(({ fault }) => fault ?? []))].join(', ');
      return `${invariant} was violated${faults && ` under ${faults}`} (${note})`;
    },
  );
}

function openTexts({ points, findings, untestedFiles }: ChecklistReport): readonly string[] {
  const open = points.filter(({ state }) => state === 'unanswered').length;
  const risks = unwaivedRisks(findings).length;
  return [
    ...(open === 0 ? [] : [`${amount(open, 'question')} open`]),
    ...(risks === 0 ? [] : [`${amount(risks, 'risk')} without a fix or a waiver`]),
    ...untestedTexts(untestedFiles),
  ];
}

function untestedTexts(files: ChecklistReport['untestedFiles']): readonly string[] {
  return files.length === 0 ? [] : [`not tested: ${files.map(({ file }) => file).join(', ')}`];
}

function limitsOf(report: ChecklistReport): readonly string[] {
  return [
    ...(report.isProgramUntested ? ['the program was not run'] : []),
    ...(report.isAuditWithoutLocks === true ? ['the audit saw no lock'] : []),
    ...untestedTexts(report.untestedFiles),
  ];
}

/** A failure stands until the changed code has passed that test. */
function earlierBuildNote(report: ChecklistReport): string {
  const failures = contradictions(report).filter(({ runId }) => runId !== undefined);
  return failures.length > 0 && failures.every((one) => one.isOfEarlierBuild === true)
    ? ' (in an earlier build; this one has not finished that test)'
    : '';
}

function failedPointsText(points: readonly PointResult[]): string {
  const failed = points.filter(({ state }) => state === 'failed');
  return `${pointsText(failed.map(({ number }) => number))} failed (${failed.map(({ id }) => id).join(', ')})`;
}

/** The results that fail a point. */
export function contradictions({ points }: ChecklistReport): readonly SourceResult[] {
  return points.flatMap(({ sources }) => sources.filter(({ state }) => state === 'contradicted'));
}

/** Whether a point has failed on evidence that no further test replaces. */
export function isDecided(report: ChecklistReport): boolean {
  const isFinal = ({ need, serverFault, assumesLease }: SourceResult): boolean =>
    (need ?? serverFault ?? assumesLease) === undefined;
  return (
    (report.testsVerdict ?? report.verdict) === 'failed' && contradictions(report).some(isFinal)
  );
}

/** Whether a point has failed in a way that no waiver can accept. */
export function needsFix(report: ChecklistReport): boolean {
  return contradictions(report).some(({ findings }) => findings === undefined);
}

/** YAML with one line for each risk that has no waiver. Empty if waivers would not change the decision. */
export function waiverLines(report: ChecklistReport): readonly string[] {
  if (needsFix(report) || (report.testsVerdict ?? report.verdict) === 'passed') return [];
  const expires = new Date(Date.parse(report.at) + proposedWaiverMs).toISOString().slice(0, 10);
  const lines = unwaivedRisks(report.findings).map(
    ({ id, scope, pattern = scope }) =>
      `  - { id: ${id}, scope: ${JSON.stringify(pattern)}, owner: "TODO", reason: "TODO", expires: ${expires} }`,
  );
  // A second copy of these keys would make the file invalid.
  const head = report.waiversFile === undefined ? ['version: 1', 'waivers:'] : [];
  return lines.length === 0 ? [] : [...head, ...lines];
}
