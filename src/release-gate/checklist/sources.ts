/** Evaluates the audit checks and the signed answer of a point. */
import { countsFrom, severities } from '../../locks/model/audit/audit-report.ts';
import type {
  Answer,
  Checklist,
  SavedAudit,
  PointSources,
  SourceResult,
} from '../model/checklist.ts';
import { isPast } from '../../base/domain/day.ts';
import {
  auditCounts,
  auditedServers,
  newestAudits,
  staleText,
  standingOf,
  type ServiceEvidence,
} from './evidence.ts';
import { isUnfilled } from '../model/signed-text.ts';
import { areWaived, finding } from './waivers.ts';
import { caseServersText } from '../../chaos/result/result.ts';

type CheckInAudit = SavedAudit & { readonly check: SavedAudit['checks'][number] };

/** The latest result of one check for each target. */
export function checkResults(
  id: string,
  { maxAgeMs }: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const newest = auditsWith(id, evidence);
  if (newest.length > 0) return newest.map((one) => checkResult(one, maxAgeMs, evidence));
  const [source, text, next] = [`check ${id}`, 'no audit result', 'pass a report with --audit'];
  return [{ source, state: 'missing', text, next, absent: true, need: 'audit' }];
}

/** The newest audits that have this check, each with its result. */
function auditsWith(id: string, evidence: ServiceEvidence): readonly CheckInAudit[] {
  const counted = evidence.audits.filter((audit) => auditCounts(audit, evidence));
  return newestAudits(
    counted.flatMap((audit) =>
      audit.checks.filter((check) => check.id === id).map((check) => ({ ...audit, check })),
    ),
  );
}

/**
 * These checks are only risks, unless a point lists them: TLS and authentication, the version, and the audit's own
 * account. A lock works the same whether or not they fail.
 */
const advisoryChecks: readonly string[] = ['R16', 'E11', 'Z15', 'R21', 'E14', 'X03'];

/** The findings of the checks that no point lists, the most severe first. */
export function unlistedFindings(
  { points }: Checklist,
  evidence: ServiceEvidence,
): readonly (SourceResult & { readonly id: string; readonly failsPoint: boolean })[] {
  const listed = [...points.values()].flatMap(({ checks }) => checks);
  const checks = evidence.audits
    .flatMap((audit) => audit.checks)
    .filter(({ id }) => !listed.includes(id))
    .filter(({ state, severity }) => state !== 'unknown' || severity !== 'low')
    .sort((a, b) => severities.indexOf(b.severity) - severities.indexOf(a.severity));
  return [...new Set(checks.map(({ id }) => id))].flatMap((id) =>
    auditsWith(id, evidence)
      .map((one) => checkResult(one, Infinity, evidence))
      .filter(({ findings }) => findings !== undefined)
      .map((result) => ({
        ...result,
        id,
        failsPoint: result.state === 'contradicted' && !advisoryChecks.includes(id),
      })),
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
  const audited = other.place === 'live' ? other.target : other.place;
  const findings = [finding('unaudited-deployment', audited ?? '')];
  return [{ source: 'the audit', state: 'risk', text, findings }];
}

function checkResult(
  audit: CheckInAudit,
  maxAgeMs: number,
  evidence: ServiceEvidence,
): SourceResult {
  const { id, state, text, severity, title, assumesLease } = audit.check;
  const source = `check ${id} on ${audit.target}`;
  const findings = [{ id, scope: audit.target, pattern: targetPattern(audit) }];
  const next = `fencepost audit explain ${id}`;
  const found = { source, title, text: `${text}; severity ${severity}`, next, findings };
  const isWaived = areWaived(findings, evidence);
  const tooOld = staleText(audit.at, maxAgeMs, evidence.nowMs);
  const isSerious = state === 'fail' && countsFrom(audit.failOn, audit.check);
  if (isSerious && !isWaived) return { ...found, state: 'contradicted', assumesLease };
  if (tooOld !== undefined) return { source, title, state: 'stale', text: tooOld, need: 'audit' };
  if (state === 'pass') return { source, title, state: 'ok', text };
  if (state === 'not-applicable') return { source, title, state: 'idle', text };
  const tested = evidence.leftToTests?.get(id);
  // A failure that counts is one that the profile declares to be harmful, so only its waiver accepts it.
  if (tested !== undefined && !isSerious) return { source, title, state: 'idle', text: tested };
  if (isWaived) return { ...found, state: 'waived' };
  return { ...found, state: state === 'fail' ? 'below-threshold' : 'unknown' };
}

/** Temporary servers get other ports each time. */
function targetPattern(audit: SavedAudit): string {
  const literal = audit.target.replaceAll(/[*?[\\]/g, String.raw`\$&`);
  return auditedServers(audit).place === 'live' ? literal : literal.replaceAll(/:\d+/g, ':*');
}

export function answerResult(answer: Answer, nowMs: number): SourceResult {
  const { who, when, expires, text, link, satisfied } = answer;
  const words = `${text} (${when}${link === undefined ? '' : `, ${link}`})`;
  const open = { source: who, needsAnswer: true } as const;
  if (satisfied && [who, text].some(isUnfilled))
    return { ...open, state: 'missing', text: 'the checklist answer is still a placeholder' };
  if (isPast(expires, nowMs))
    return { ...open, state: 'stale', text: `expired on ${expires}: ${words}` };
  return { source: who, state: satisfied ? 'ok' : 'contradicted', text: words, isAnswer: true };
}
