/** On a terminal, asks for the consent and the overrides that a plan lacks, instead of refusing it. */
import { requireUnrefused } from '../../../inspect/release/act.ts';
import type { Guard } from '../../../inspect/release/guard.ts';
import { worthWatchingMs } from '../../../inspect/release/guards/owner.ts';
import type { ReleasePlan } from '../../../inspect/release/plan.ts';
import type { Io } from '../../io.ts';
import { askLine } from '../../prompts.ts';
import type { ReleaseCommandOptions } from './options.ts';

/** These guards need a decision. Their refusal is no evidence that the holder is working. */
const decisions: readonly string[] = [
  'end-session',
  'owner-distinct',
  'single-hold',
  'blast-radius',
  'side-effects',
  'not-again',
  'not-many',
];

/** Whether the operator's answers can settle every refusal of the plan. */
export function canAsk(
  { request, refusedBy, detail }: ReleasePlan,
  { asksForOverrides }: ReleaseCommandOptions,
): boolean {
  if (asksForOverrides) return false;
  // Waiting for a short lease is safer than any answer.
  const canWait = (worthWatchingMs(detail) ?? 0) > 0;
  const isQuestion = ({ name, state }: Guard): boolean =>
    decisions.includes(name) || (state === 'unknown' && name !== 'no-renewal' && !canWait);
  return request.dialogue === true && request.execute && refusedBy.every(isQuestion);
}

/**
 * Each answer is logged as the override of its guard.
 * @throws {GuardRefused} if the operator declines
 */
export async function askQuestions(plan: ReleasePlan, io: Io): Promise<ReleasePlan> {
  const overrides = new Map(plan.request.overrides);
  let { endSession } = plan.request;
  for (const guard of plan.refusedBy) {
    const isSession = guard.name === 'end-session';
    const question = isSession
      ? 'End the session?'
      : `${guard.name}: ${guard.remedy ?? guard.text}. Continue?`;
    if (!/^y(?:es)?$/i.test((await askLine(`${question} [y/N] `, io)).trim()))
      requireUnrefused([guard]);
    if (isSession) endSession = true;
    else overrides.set(guard.name, 'confirmed at the prompt');
  }
  return { ...plan, request: { ...plan.request, overrides, endSession }, refusedBy: [] };
}
