/** Applies waivers to results. A waiver that has expired, or that has a placeholder, has no effect. */
import type { AuditResult } from '../../locks/model/audit/audit-report.ts';
import { isPast } from '../../base/domain/day.ts';
import { globMatcher } from '../../base/domain/glob.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { Waiver } from '../../locks/model/audit/waiver.ts';
import { hasPlaceholder } from '../model/signed-text.ts';

export interface Waived {
  readonly results: readonly AuditResult[];
  /** Messages about this target's waivers that are not needed, or that have a placeholder. */
  readonly idle: readonly string[];
}

/** Waives failed and unknown results. If several waivers match, the last to expire applies. */
export function waive(
  results: readonly AuditResult[],
  waivers: readonly Waiver[],
  target: string,
  atMs: number,
): Waived {
  const here = waivers.filter(({ scope }) => globMatcher([scope], 'exact')(stringToText(target)));
  const filledIn = here.filter((waiver) => !hasPlaceholder(waiver));
  return {
    results: results.map((result) => waiveOne(result, filledIn, atMs)),
    idle: here.flatMap((waiver) => whyIdle(waiver, results) ?? []),
  };
}

function whyIdle(waiver: Waiver, results: readonly AuditResult[]): string | undefined {
  const { id, place } = waiver;
  const state = results.find((result) => result.id === id)?.judgement.state;
  if (state === 'pass' || state === 'not-applicable')
    return `the waiver of ${id} (${place}) is not needed and can be removed: the check result is "${state}"`;
  if (state !== undefined && hasPlaceholder(waiver))
    return `the waiver of ${id} (${place}) does not count: its owner or its reason is still a placeholder`;
  return undefined;
}

function waiveOne(result: AuditResult, waivers: readonly Waiver[], atMs: number): AuditResult {
  const { judgement } = result;
  if (judgement.state !== 'fail' && judgement.state !== 'unknown') return result;
  const [latest] = waivers
    .filter(({ id }) => id === result.id)
    .sort((a, b) => b.expires.localeCompare(a.expires));
  if (latest === undefined) return result;
  const { owner, expires, reason } = latest;
  if (isPast(expires, atMs)) {
    return {
      ...result,
      expiredWaiver: `the waiver by ${owner} expired on ${expires}: "${reason}"`,
    };
  }
  return { ...result, waiver: { owner, expires, reason } };
}
