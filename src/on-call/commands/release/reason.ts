/** Prompts for the reason of an interactive release. */
import { GuardRefused } from '../../../base/domain/errors.ts';
import type { ReleasePlan } from '../../release/plan.ts';
import type { Io } from '../../../cli/io.ts';
import { askLine } from '../../../cli/prompts.ts';
import { givenReason } from '../common/release-consent.ts';

/** Unverified guards and production contexts require a reason. @throws {GuardRefused} `no-reason` */
export async function askMissingReason(
  plans: readonly ReleasePlan[],
  io: Io,
): Promise<string | undefined> {
  const missing = plans.some(
    ({ request, unverified }) =>
      request.reason === undefined && (unverified.length > 0 || request.production !== undefined),
  );
  if (!missing) return undefined;
  const reason = await askReason(io);
  if (reason !== undefined) return reason;
  throw new GuardRefused('a reason is required', {
    code: 'no-reason',
    hint: 'nothing was deleted; enter a ticket, or what you checked',
  });
}

/** The log should say why, even if no guard requires it. An override already has its reason. */
export async function askOptionalReason(
  { request }: ReleasePlan,
  io: Io,
): Promise<string | undefined> {
  const isExplained = request.reason !== undefined || request.overrides.size > 0;
  return request.dialogue === true && !isExplained ? askReason(io) : undefined;
}

export function withReason(plan: ReleasePlan, reason: string | undefined): ReleasePlan {
  return reason === undefined ? plan : { ...plan, request: { ...plan.request, reason } };
}

export async function askReason(
  io: Io,
  question = 'Reason (recorded in the release log): ',
): Promise<string | undefined> {
  return givenReason(await askLine(question, io));
}
