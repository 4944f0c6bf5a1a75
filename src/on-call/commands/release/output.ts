/** Prints the plan of `release`. */
import { exactDuration, formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { seemsDead, seemsAlive } from '../../../locks/model/liveness.ts';
import { mayBeData } from '../../../locks/model/lock.ts';
import type { RowEdit } from '../../../locks/model/row.ts';
import { editFlags } from '../../release/edit-flags.ts';
import type { Guard } from '../../release/guard.ts';
import type { ReleasePlan } from '../../release/plan.ts';
import { releasedHolder } from '../../release/released-holder.ts';
import { successorRecords } from '../../release/successors.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { schemaVersion } from '../../../base/platform/terminal/json.ts';
import { jobJson } from '../../reports/job.ts';
import { ownerWord, printedOwner } from '../../reports/owners.ts';
import { briefPlanLines, type BriefPlan } from '../../reports/release-brief.ts';
import { planLines, type ShownGuard } from '../../reports/release-plan.ts';
import { isSignOfLife } from '../../reports/release-verdict.ts';
import type { Io } from '../../../cli/io.ts';
import {
  aboutLock,
  confirmFlag,
  expectFlag,
  releaseCommand,
  waitCommand,
} from '../common/next-command.ts';
import { paintFor, asLines } from '../../../cli/output.ts';
import type { ActOptions } from '../common/release-consent.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { canAsk, guardsOfLiveHolder, isQuestion } from './questions.ts';
import { commandArgument } from '../../../cli/output-redactor.ts';
import { targetFlag } from '../../../cli/target-options.ts';
import { requestLines } from '../../reports/requests.ts';
import { timeSentences, timesJson } from '../../reports/times.ts';

export async function showPlan(
  plan: ReleasePlan,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<void> {
  const isBrief = options.verbose !== true;
  const shown: BriefPlan = {
    detail: plan.detail,
    sample: plan.sample,
    additions: additions(plan),
    job: plan.reading.job,
    alsoNeeded: guardsOfLiveHolder(plan).filter((one) => !plan.refusedBy.includes(one)),
    lock: plan.detail.ref.name,
    executing: plan.request.execute,
    server: serverWord(plan, isBrief),
    holders: releasedOwner(plan, isBrief),
    deletes: [...plan.preview.deletes, ...successorRecords(plan)],
    asks: canAsk(plan),
    replaces: plan.request.holdMs !== undefined,
    endsSession: plan.preview.endsSession === true,
    evidence: evidenceLine(plan),
    row: plan.preview.row,
    chain: plan.detail.chain,
    unverified: plan.unverified,
    doubt: doubtLine(plan),
    needsStatement: plan.unanswered.length > 0 && !plan.refusedBy.some(isSignOfLife),
    afterwards: plan.preview.afterwards,
    wakes: plan.preview.wakes,
    atomicity: plan.preview.atomicity,
    warnings: plan.preview.warnings,
    routineWarnings: plan.preview.routineWarnings,
    undo: plan.preview.undo,
    effects: plan.preview.effects,
    check: checkLine(plan),
    guards: plan.guards,
    overrides: plan.request.overrides,
    refusedBy: plan.refusedBy.map((guard) => withCommand(guard, plan, options)),
    columns: io.columns,
    next: nextCommand(plan, options),
  };
  await io.out(asLines((isBrief ? briefPlanLines : planLines)(shown, await paintFor(io))));
}

/** What happens besides the release, because an option or the context asks for it. */
function additions({ request, guards }: ReleasePlan): readonly string[] {
  const { holdMs, fenceFloor } = request;
  const names = ['notify', ...(fenceFloor === undefined ? [] : ['fence'])];
  const passed = guards.filter(({ name, state }) => state === 'ok' && names.includes(name));
  return [
    ...(holdMs === undefined ? [] : [`you would then hold the lock for ${formatDuration(holdMs)}`]),
    ...passed.map(({ text }) => text),
  ];
}

/** Says first that the holder is not known to have stopped, and why. */
function doubtLine({
  unverified,
  refusedBy,
  detail,
  sample,
  request,
}: ReleasePlan): string | undefined {
  const doubts = unverified.filter(({ settledBy }) => settledBy !== undefined);
  const isContradicted = seemsAlive(detail, sample) && refusedBy.length > 0;
  if (doubts.length === 0 || isContradicted) return undefined;
  const verdict = seemsDead(detail, sample)
    ? 'LIKELY DEAD: the holder seems to have stopped'
    : 'UNDECIDED: fencepost cannot tell whether the holder has stopped';
  const stated =
    request.holderStopped === undefined ? '' : ` You stated: ${request.holderStopped}.`;
  return `${verdict}: ${doubts.map(({ text }) => text).join('; ')}.${stated}`;
}

function checkLine({ detail, preview, sample }: ReleasePlan): string {
  if (preview.endsSession === true)
    return 'the client of this session must no longer need it, or any lock that it takes meanwhile.';
  if (seemsDead(detail, sample))
    return 'the holder seems to have stopped. If it is only paused, it can still write.';
  const stopped =
    'the holder must have stopped. fencepost cannot verify that, and does not stop it.';
  return mayBeData(detail) && preview.row === undefined
    ? `${stopped} The record may also be application data, so check that it is a lock.`
    : stopped;
}

/** The passed guards that describe the lock and its holder. */
function evidenceLine({ guards, detail }: ReleasePlan): string {
  const claim = detail.notes.find(({ code }) => code === 'old-claim' || code === 'recent-claim');
  if (claim !== undefined) return claim.text;
  const names = [
    'format-recognised',
    'expires-soon',
    'no-renewal',
    'owner-connection',
    'next-in-line',
    'fence',
    'notify',
  ];
  const passed = guards.filter(({ name, state }) => state === 'ok' && names.includes(name));
  return [
    ...timeSentences(detail),
    ...requestLines(detail.requests),
    ...passed.map(({ text }) => text),
  ].join('; ');
}

/** If there are several holders, returns only the selected one. */
export function releasedOwner({ detail, preview }: ReleasePlan, isBrief = false): string {
  const isAlone = isBrief && valueOf(detail.holders)?.length === 1;
  const selected = isAlone ? undefined : releasedHolder(detail, preview);
  return selected === undefined ? ownerWord(detail, isBrief) : printedOwner(selected);
}

export function serverWord(
  plan: Pick<ReleasePlan, 'probe' | 'display' | 'request'>,
  isBrief = false,
): string {
  const version = isBrief ? undefined : valueOf(plan.probe.version);
  const { context, production } = plan.request;
  const marks = [
    ...(context === undefined ? [] : [`context ${context}`]),
    ...(production === undefined
      ? []
      : [production === context ? 'PRODUCTION' : `PRODUCTION (context ${production})`]),
    ...(version === undefined ? [] : [version]),
  ];
  return marks.length === 0 ? plan.display : `${plan.display} (${marks.join(', ')})`;
}

/** Suggests a safer command: checking the holder's blocker, or waiting for a lease that expires soon. */
function withCommand(guard: Guard, plan: ReleasePlan, options: ReleaseCommandOptions): ShownGuard {
  const { blockedBy } = plan.detail;
  if (guard.name === 'owner-connection' && blockedBy !== undefined) {
    const remedy = 'the holder waits behind another session; check that session instead:';
    return { ...guard, remedy, command: aboutLock('show', blockedBy, targetFlag(options)) };
  }
  if (guard.name !== 'expires-soon' || guard.state !== 'refused') return guard;
  const command = waitCommand(plan.detail, options);
  return { ...guard, remedy: 'to wait for the expiry instead:', command };
}

/** Repeats the given reasons, with a `…` placeholder for each one that a refused plan lacks. */
export function reasonFlags(
  { request, refusedBy }: Pick<ReleasePlan, 'request' | 'refusedBy'>,
  overridden: readonly Guard[] = refusedBy,
): readonly string[] {
  const { reason, overrides, holderStopped } = request;
  // Nobody should be asked to state that a holder has stopped if it was just seen at work.
  const isWorking = refusedBy.some(isSignOfLife);
  const settled = overridden.filter(({ settledBy }) => settledBy !== undefined && !isWorking);
  const soft = overridden.filter(
    (guard) => guard.level === 'soft' && guard.name !== 'row-state' && !settled.includes(guard),
  );
  const states = holderStopped !== undefined || settled.length > 0;
  // The statement also serves as the reason.
  const hasReason =
    reason === undefined ? !states && refusedBy.length > 0 : reason !== holderStopped;
  const word = (text: string | undefined): string =>
    text === undefined ? '"…"' : shellQuote(text);
  return [
    ...(hasReason ? ['--reason', word(reason)] : []),
    ...(states ? ['--holder-stopped', word(holderStopped)] : []),
    ...[...overrides].map(([guard, given]) => `--override ${shellQuote(`${guard}=${given}`)}`),
    ...soft.map((guard) => `--override ${guard.name}="…"`),
  ];
}

/** Returns the command that executes this plan, bound to its grant. Missing reasons are `…`. */
function nextCommand(plan: ReleasePlan, options: ReleaseCommandOptions): string {
  const { request, detail } = plan;
  const named = plan.refusedBy.some(({ name }) => name === 'format-recognised') && {
    convention: detail.recognition.convention,
  };
  return releaseCommand(detail, { ...options, ...named }, [
    ...expectFlag(plan.expectValue),
    ...editFlags(nextEdit(plan), (pair, at) => commandArgument(pair, `SET_${at + 1}`)),
    ...reasonFlags(canAsk(plan) ? { request, refusedBy: [] } : plan, needingOverride(plan)),
    ...observeFlag(options, plan),
    ...(request.holdMs === undefined ? [] : ['--hold', exactDuration(request.holdMs)]),
    ...((plan.preview.endsSession ?? request.endSession) ? ['--end-session'] : []),
    ...(request.fenceFloor === undefined ? [] : ['--fence-floor', shellQuote(request.fenceFloor)]),
    ...(request.notify === undefined
      ? []
      : ['--notify', commandArgument(request.notify, 'NOTIFY_COMMAND')]),
    ...auditFlags(options),
    ...(options.verify === undefined ? [] : ['--verify', exactDuration(options.verify)]),
    '--execute',
    ...(request.interactive ? [] : confirmFlag(detail.ref.name)),
  ]);
}

/** A doubtful format needs its convention instead, and a terminal asks about most guards. */
function needingOverride(plan: ReleasePlan): readonly Guard[] {
  const live = guardsOfLiveHolder(plan);
  const isAsked = (guard: Guard): boolean =>
    plan.refusedBy.includes(guard)
      ? isQuestion(guard, plan)
      : live.length > 0 && plan.request.dialogue === true;
  return [...new Set([...plan.refusedBy, ...plan.unanswered, ...live])].filter(
    (guard) => guard.name !== 'format-recognised' && !isAsked(guard),
  );
}

/** Instead of an override of `row-state`, the next command has the values that are missing. */
function nextEdit({ request, preview }: ReleasePlan): RowEdit | undefined {
  return request.overrides.has('row-state') ? request.edit : preview.row?.offered;
}

/** Repeats the release log flags. */
export function auditFlags({ auditLog, auditCopy }: ActOptions): readonly string[] {
  return [
    ...(auditLog === undefined ? [] : ['--audit-log', shellQuote(auditLog)]),
    ...(auditCopy === undefined
      ? []
      : ['--audit-copy', commandArgument(auditCopy, 'AUDIT_COPY_COMMAND')]),
  ];
}

/**
 * Repeats the window, since another could give a different result. Omits it if `no-renewal` is
 * overridden, to avoid a second wait.
 */
function observeFlag(
  { observe }: ReleaseCommandOptions,
  { request, refusedBy }: ReleasePlan,
): readonly string[] {
  if (observe === 'auto') return [];
  if (observe === 'off') return ['--observe', observe];
  const overridden =
    request.overrides.has('no-renewal') ||
    refusedBy.some(({ name, settledBy }) => name === 'no-renewal' && !settledBy);
  return overridden ? [] : ['--observe', exactDuration(observe)];
}

/** Converts a plan to JSON, without the identity's internal record. */
export function planJson(plan: ReleasePlan): object {
  return {
    schemaVersion,
    lock: plan.detail.ref.name,
    target: plan.display,
    context: plan.request.context,
    production: plan.request.production !== undefined,
    server: plan.probe.server,
    clusterId: plan.probe.clusterId,
    expectGrant: plan.expectValue,
    holder: plan.detail.ref.holder,
    holders: plan.detail.holders,
    chain: plan.detail.chain,
    blockedBy: plan.detail.blockedBy,
    lease: plan.detail.lease,
    times: timesJson(plan.detail),
    recorded: plan.detail.recorded,
    job: plan.reading.job && jobJson(plan.reading.job),
    liveness: plan.liveness,
    sample: plan.sample,
    requests: plan.detail.requests,
    preview: plan.preview,
    deadSuccessors: plan.detail.deadSuccessors,
    guards: plan.guards,
    overrides: Object.fromEntries(plan.request.overrides),
    holderStopped: plan.request.holderStopped,
    refusedBy: plan.refusedBy.map((guard) => guard.name),
    executed: false,
    ...(plan.request.execute ? { outcome: 'refused' } : {}),
  };
}
