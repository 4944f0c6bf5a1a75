/** The one way to accept a risk: a current waiver that names it. */
import { globMatcher } from '../../base/domain/glob.ts';
import type { Excuse, Waiver } from '../../locks/model/audit/waiver.ts';
import { riskIds, type GateFinding } from '../model/checklist.ts';
import { waiverFlaw } from '../model/signed-text.ts';
import { newestAudits, type SavedEvidence } from './evidence.ts';

export function finding(id: (typeof riskIds)[number], ...scope: readonly string[]): GateFinding {
  return { id, scope: scope.join('/') };
}

/** Only the scope of an audit check is a glob, so that no waiver covers a violation that nobody has seen. */
function names(waiver: Pick<Waiver, 'id' | 'scope'>, { id, scope, pattern }: GateFinding): boolean {
  if (waiver.id !== id) return false;
  const isCheck = riskIds.every((one) => one !== id);
  if (waiver.scope === scope) return true;
  return isCheck ? globMatcher([waiver.scope], 'exact')(scope) : waiver.scope === pattern;
}

/** The waivers that name the finding, from the file and from the audits. The last to end comes first. */
export function waiversOf(
  found: GateFinding,
  { waivers, audits }: SavedEvidence,
): readonly Excuse[] {
  const saved = newestAudits(audits).flatMap(({ target, checks }) =>
    checks.flatMap(({ id, waiver }) => (waiver ? { ...waiver, id, scope: target } : [])),
  );
  return [...waivers, ...saved]
    .filter((one) => names(one, found))
    .map(({ owner, reason, expires }) => ({ owner, reason, expires }))
    .sort((a, b) => b.expires.localeCompare(a.expires));
}

export function waiverOf(found: GateFinding, evidence: SavedEvidence): Excuse | undefined {
  return waiversOf(found, evidence).find((one) => waiverFlaw(one, evidence.nowMs) === undefined);
}

export function areWaived(
  findings: readonly GateFinding[] | undefined,
  evidence: SavedEvidence,
): boolean {
  return findings?.every((one) => waiverOf(one, evidence) !== undefined) === true;
}
