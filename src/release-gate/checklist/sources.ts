/** Evaluates the audit checks and the signed answer of a point. */
import { severities } from '../../locks/model/audit/audit-report.ts';
import type {
  Answer,
  Checklist,
  SavedAudit,
  PointSources,
  SourceResult,
} from '../model/checklist.ts';
import { isPast } from '../../base/domain/day.ts';
import { staleText } from './staleness.ts';
import {
  auditCounts,
  auditedServers,
  newestAudits,
  standingOf,
  type ServiceEvidence,
} from './evidence.ts';
import { caseServersText } from '../../chaos/result/result.ts';

/** The latest result of one check for each target. */
export function checkResults(
  id: string,
  { maxAgeMs }: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const newest = auditsWith(id, evidence);
  if (newest.length === 0) {
    const next = 'pass a report with --audit';
    return [
      {
        source: `check ${id}`,
        state: 'missing',
        text: 'no audit result',
        next,
        absent: true,
        need: { kind: 'check', name: id },
      },
    ];
  }
  return newest.map((audit) => checkResult(id, audit, maxAgeMs, evidence.nowMs));
}

export function auditsWith(id: string, evidence: ServiceEvidence): readonly SavedAudit[] {
  return newestAudits(
    evidence.audits.filter(
      (audit) => auditCounts(audit, evidence) && audit.checks.some((check) => check.id === id),
    ),
  );
}

/**
 * These checks block only if a point lists them: TLS and authentication, the version, and the audit's own
 * account. A lock works the same whether or not they fail.
 */
const advisoryChecks: readonly string[] = ['R16', 'E11', 'Z15', 'R21', 'E14', 'X03'];

/** The failed checks that block the release although no point lists them. */
export function unlistedBlockers(
  { points }: Checklist,
  evidence: ServiceEvidence,
): readonly string[] {
  const listed = [...points.values()].flatMap(({ checks }) => checks);
  const ids = new Set(evidence.audits.flatMap(({ checks }) => checks.map(({ id }) => id)));
  return [...ids].filter(
    (id) =>
      !listed.includes(id) &&
      !advisoryChecks.includes(id) &&
      auditsWith(id, evidence).some(
        (audit) => checkResult(id, audit, Infinity, evidence.nowMs).state === 'contradicted',
      ),
  );
}

/** A risk if these checks ran only on servers other than the deployment. */
export function auditRisk(
  { checks }: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const other = checks
    .map((id) => auditsWith(id, evidence).map(auditedServers))
    .filter((all) => !all.some((one) => standingOf(one, evidence) === 'deployment'))
    .flat()
    .at(0);
  if (other === undefined) return [];
  const text = `it checked ${caseServersText(other)}, not your deployment`;
  return [{ source: 'the audit', state: 'risk', text }];
}

function checkResult(id: string, audit: SavedAudit, maxAgeMs: number, nowMs: number): SourceResult {
  const source = `check ${id} on ${audit.target}`;
  const check = audit.checks.find((one) => one.id === id);
  if (check === undefined)
    return { source, state: 'missing', text: 'the audit report has no result for this check' };
  const { state, text, severity } = check;
  const next = `fencepost audit explain ${id}`;
  const counts = severities.indexOf(severity) >= severities.indexOf(audit.failOn);
  const tooOld = staleText(audit.at, maxAgeMs, nowMs);
  if (state === 'fail' && counts) return { source, state: 'contradicted', text, next };
  if (tooOld !== undefined)
    return {
      source,
      state: 'stale',
      text: tooOld,
      next: 'repeat the audit',
      need: { kind: 'check', name: id },
    };
  if (state === 'fail')
    return {
      source,
      state: 'below-threshold',
      text: `${text} (severity ${severity}, --fail-on ${audit.failOn})`,
      next,
    };
  if (state === 'unknown') return { source, state: 'unknown', text, next };
  if (state === 'not-applicable') return { source, state: 'idle', text };
  return { source, state: 'ok', text };
}

/** The placeholders in a new checklist. */
export const exampleAnswer = { who: 'Your Name', text: 'What you checked, and the result' };

export function isPlaceholder(text: string): boolean {
  const words =
    /^[\p{P}\p{S}\s]*(?:todo|tbd|tbc|fixme|wip|xxx+|to be (?:done|determined|confirmed))\b|^(?:to do|pending|later|fill (?:me |this )?in|not (?:yet )?(?:checked|done|reviewed)(?: yet)?|<[^>:@]*>)\.?$/iu;
  return Object.values(exampleAnswer).includes(text) || words.test(text) || !/\p{L}/u.test(text);
}

export function answerResult(answer: Answer, nowMs: number): SourceResult {
  const { who, when, expires, text, link, satisfied } = answer;
  const words = `${text} (${when}${link === undefined ? '' : `, ${link}`})`;
  if (satisfied && [who, text].some(isPlaceholder)) {
    const next = 'state who checked what, and the result';
    return {
      source: who,
      state: 'missing',
      text: 'the checklist answer is still a placeholder',
      next,
    };
  }
  if (isPast(expires, nowMs)) {
    const next = 'review the answer and sign it again';
    return { source: who, state: 'stale', text: `expired on ${expires}: ${words}`, next };
  }
  return { source: who, state: satisfied ? 'ok' : 'contradicted', text: words, isAnswer: true };
}
