/** On a terminal, asks for the consent and the overrides that a plan lacks, instead of refusing it. */
import { requireUnrefused } from '../../release/act.ts';
import type { Guard } from '../../release/guard.ts';
import { renewalDueInMs } from '../../release/guards/owner.ts';
import type { ReleasePlan } from '../../release/plan.ts';
import { mayNameLock } from '../../release/possible-lock.ts';
import { isSignOfLife, lifeGuards } from '../../reports/release-verdict.ts';
import { askReason } from './reason.ts';
import { writeNotes } from '../common/fitted-output.ts';
import type { Io } from '../../../cli/io.ts';
import { askLine } from '../../../cli/prompts.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { GuardRefused } from '../../../base/domain/errors.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { LockDetail } from '../../../locks/model/lock.ts';
import { maskOf } from '../../../base/domain/secret-values.ts';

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
export function canAsk(plan: ReleasePlan): boolean {
  return plan.request.dialogue === true && plan.refusedBy.every((one) => isQuestion(one, plan));
}

/** Whether `--execute` asks about this guard, so that it needs no override. */
export function isQuestion(guard: Guard, { request, preview, detail }: ReleasePlan): boolean {
  // A failover has a safe alternative, so it takes an override and not only a keystroke.
  if (request.dialogue !== true || preview.effects?.some(({ kind }) => kind === 'failover'))
    return false;
  return (
    [...decisions, 'reason-given'].includes(guard.name) ||
    (isSignOfLife(guard) && guard.level === 'soft') ||
    (guard.state === 'unknown' && guard.name !== 'no-renewal') ||
    (isFormatDoubt(guard) && mayNameLock(detail.ref.name))
  );
}

/** The guards that an override for a working holder must cover. A session's activity can show in either of two. */
export function guardsOfLiveHolder({
  detail,
  guards,
  refusedBy,
  unanswered,
  request,
}: ReleasePlan): readonly Guard[] {
  if (!refusedBy.some(isSignOfLife)) return [];
  const next = guards.filter(
    ({ name }) =>
      detail.lease.kind === 'session' && lifeGuards.includes(name) && !request.overrides.has(name),
  );
  return [...new Set([...refusedBy, ...unanswered, ...next])];
}

/**
 * The one question about a holder that is alive. Its answer overrides every guard that the plan
 * has shown, except those about data.
 * @throws {GuardRefused} without a reason
 */
export async function askAboutLiveHolder(plan: ReleasePlan, io: Io): Promise<ReleasePlan> {
  const { request, preview, expectValue } = plan;
  const act =
    preview.endsSession === true ? 'ends its session, but not its process' : 'does not stop it';
  writeNotes(
    [
      `The holder is alive, and a release ${act}. Unless it is wedged, two clients will work at once.`,
    ],
    io,
  );
  // The evidence has contradicted a statement that the holder has stopped.
  const given = request.reason === request.holderStopped ? undefined : request.reason;
  const reason =
    given ?? (await askReason(io, 'Why must it lose the lock? (logged; Enter cancels): '));
  if (reason === undefined) throw holderNotConfirmed();
  const refusedBy = plan.refusedBy.filter(({ name }) => name === 'side-effects');
  const covered = guardsOfLiveHolder(plan).filter(
    (one) => one.level === 'soft' && !refusedBy.includes(one),
  );
  const answers = {
    reason,
    overrides: new Map([
      ...request.overrides,
      ...covered.map(({ name }) => [name, reason] as const),
    ]),
    holderStopped: undefined,
    endSession: request.endSession || preview.endsSession === true,
    // This value allows for the renewals that the plan has shown.
    expect: expectValue,
  };
  return { ...plan, request: { ...request, ...answers }, refusedBy, unanswered: [] };
}

function isFormatDoubt({ name, level }: Guard): boolean {
  return name === 'format-recognised' && level === 'soft';
}

/**
 * Asks whether a doubtful record is a lock. The answer is logged as the override of its guard.
 * @throws {GuardRefused} if the operator declines
 */
export async function askWhetherLock(plan: ReleasePlan, io: Io): Promise<ReleasePlan> {
  const doubt = plan.refusedBy.find(isFormatDoubt);
  if (doubt === undefined) return plan;
  // The plan has already shown the columns of a row.
  if (plan.preview.row === undefined) io.err(`Value: ${shownValue(plan.detail)}\n`);
  if (!isYes(await askLine('Is this record a lock, and not application data? [y/N] ', io))) {
    throw new GuardRefused('the release was canceled, because the record may not be a lock', {
      code: 'guard-refused',
      hint: 'nothing was deleted; look for the record’s name in the source of the application',
    });
  }
  const overrides = new Map(plan.request.overrides).set(doubt.name, confirmed);
  const refusedBy = plan.refusedBy.filter((guard) => guard !== doubt);
  return { ...plan, request: { ...plan.request, overrides }, refusedBy };
}

const maxValueLength = 300;

function shownValue({ ref, holders }: LockDetail): string {
  const owners = (valueOf(holders) ?? []).map(({ owner }) => maskOf(ref.name, owner) ?? owner);
  const value = owners.join(', ') || '(empty)';
  return value.length > maxValueLength ? `${value.slice(0, maxValueLength)}…` : value;
}

/**
 * Each answer is logged as the override of its guard.
 * @throws {GuardRefused} if the operator declines
 */
export async function askQuestions(plan: ReleasePlan, io: Io): Promise<ReleasePlan> {
  const overrides = new Map(plan.request.overrides);
  let { endSession } = plan.request;
  for (const guard of plan.refusedBy.filter(({ name }) => name !== 'reason-given')) {
    const isSession = guard.name === 'end-session';
    if (!isSession) writeNotes([`${guard.name}: ${guard.remedy ?? guard.text}.`], io);
    const question = isSession ? 'End the session?' : 'Continue?';
    if (!isYes(await askLine(`${question} [y/N] `, io))) requireUnrefused([guard]);
    if (isSession) endSession = true;
    else overrides.set(guard.name, confirmed);
  }
  return { ...plan, request: { ...plan.request, overrides, endSession }, refusedBy: [] };
}

export const confirmed = 'confirmed at the prompt';

export function isYes(answer: string): boolean {
  return /^y(?:es)?$/i.test(answer.trim());
}

/**
 * Asks whether the holder has stopped. The operator can choose to watch the lease first.
 * @throws {GuardRefused} if the operator declines
 */
export async function askAboutHolder(
  plan: ReleasePlan,
  io: Io,
): Promise<ReleasePlan | { readonly watchMs: number }> {
  const left = formatDuration(plan.watchLeftMs);
  if (plan.watchLeftMs > 0)
    io.err(`Watching ${left} more for a renewal. You can answer meanwhile.\n`);
  if (plan.unanswered.length === 0) return plan;
  if (plan.preview.endsSession === true) return askAboutSession(plan, io);
  const watchMs = renewalDueInMs(plan);
  if (watchMs !== undefined && plan.watchLeftMs === 0)
    io.err(`To watch until a renewal is due, for up to ${formatDuration(watchMs)}, answer w.\n`);
  const answer = await askLine('Have you checked that the holder has stopped? [y/N] ', io);
  if (watchMs !== undefined && /^w(?:atch)?$/i.test(answer.trim())) return { watchMs };
  if (!isYes(answer)) throw holderNotConfirmed();
  return withHolderStopped(plan);
}

/** Ending a session is a decision about its holder, so one answer covers both. */
async function askAboutSession(plan: ReleasePlan, io: Io): Promise<ReleasePlan> {
  if (!isYes(await askLine('Its client may still be running. End the session? [y/N] ', io)))
    throw holderNotConfirmed();
  return withHolderStopped({
    ...plan,
    request: { ...plan.request, endSession: true },
    refusedBy: plan.refusedBy.filter(({ name }) => name !== 'end-session'),
  });
}

export function withHolderStopped(plan: ReleasePlan): ReleasePlan {
  if (plan.unanswered.length === 0) return plan;
  return { ...plan, request: { ...plan.request, holderStopped: confirmed }, unanswered: [] };
}

export function holderNotConfirmed(): GuardRefused {
  return new GuardRefused('the release was canceled, because the holder may still be running', {
    code: 'guard-refused',
    hint: 'nothing was deleted; check the holder’s process, and run the command again',
  });
}
