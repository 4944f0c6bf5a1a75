/** Whether an answer or a waiver that a person has signed counts. */
import { isPast } from '../../base/domain/day.ts';
import { isPlaceholder } from '../../base/domain/placeholder.ts';
import type { Excuse } from '../../locks/model/audit/waiver.ts';

/** The placeholders in a new checklist. */
export const exampleAnswer = { who: 'Your Name', text: 'What you checked, and the result' };

export function isUnfilled(text: string): boolean {
  return Object.values(exampleAnswer).includes(text) || isPlaceholder(text);
}

export function hasPlaceholder({ owner, reason }: Excuse): boolean {
  return [owner, reason].some(isUnfilled);
}

/** Why a waiver does not count, if so. */
export function waiverFlaw(waiver: Excuse, nowMs: number): string | undefined {
  const { owner, expires } = waiver;
  if (isPast(expires, nowMs)) return `the waiver by ${owner} expired on ${expires}`;
  return hasPlaceholder(waiver)
    ? 'the owner or the reason of its waiver is still a placeholder'
    : undefined;
}
