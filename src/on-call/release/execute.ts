/**
 * Executes a plan: recheck, log the intent, notify the resource of the fence floor, release
 * atomically, verify for a few seconds, log the outcome. Ctrl-C before the write changes nothing.
 * After the write, the outcome is still logged.
 */
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import {
  exitCodes,
  FencepostError,
  type ExitCode,
  errorMessage,
} from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import type { ReleaseOutcome, ReleaseResult } from '../../locks/model/release.ts';
import {
  refusedRelease,
  alreadyGone,
  holderChanged,
  leaseChanged,
  noRequestSent,
} from '../../locks/release-results.ts';
import {
  actFacts,
  queryOnce,
  changedServer,
  exitOfResult,
  recordIntent,
  requireUnrefused,
  type LogResult,
  type Operator,
} from './act.ts';
import type { AuditLog } from '../release-log/audit-log.ts';
import { leaseMove } from './deadline.ts';
import { hasMaskedOwner, unplannedEffect } from './effects.ts';
import { signsOfWork } from './guards/owner.ts';
import { JobRecheck } from './job-recheck.ts';
import { floorNotice, notify, type Notified } from './notify.ts';
import { changeResult, changeSince } from './expected-grant.ts';
import { clusterIdOf, releaseOptions, type ReleasePlan } from './plan.ts';
import { expectationOf, withResumption } from './resumption.ts';
import { startSample, type ReleaseSample } from './sampled-release.ts';
import { releasedHolder } from './released-holder.ts';
import { verifyRelease, withRemainingBlocker, type OnPoll, type Verification } from './verify.ts';
import { inspectAgain, isAbsent } from './presence.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import { hasNewLease } from '../../locks/model/grant-marks.ts';

export interface ExecuteOptions {
  readonly operator: Operator;
  readonly timeoutMs: number;
  readonly verifyMs: number;
  /** The timeout of the `--notify` command. */
  readonly notifyMs: number;
  /** Called after each verification poll. */
  readonly onPoll?: OnPoll;
  /** The caller verifies the release again, and looks for blocked waiters then. */
  readonly checksWaitersLater?: boolean;
  /** Shared by the releases of one command, so that each does not search the queues. */
  readonly jobs?: JobRecheck;
}

export interface ReleaseReport {
  readonly outcome: ReleaseOutcome;
  readonly result: ReleaseResult;
  /** With `--notify`, whether the resource was notified of the floor. */
  readonly notified: Notified | undefined;
  /** Undefined when nothing was sent, or nothing deleted. */
  readonly verification: Verification | undefined;
  readonly log: LogResult;
  /** The log line of the intent, if one was written. */
  readonly intent?: string;
  /** The disconnected waiters that were released after the holder. */
  readonly successors?: readonly Text[];
  readonly exitCode: ExitCode;
}

export const exitOf: Readonly<Record<ReleaseOutcome, ExitCode>> = {
  ...exitOfResult,
  'taken-over-by': exitCodes.ok,
  'came-back': exitCodes.inconclusive,
};

/**
 * Executes a plan that passed its guards. Later refusals and changes are returned as outcomes.
 * @throws {GuardRefused} if a guard refuses
 * @throws {Interrupted} before the write; nothing was changed, and the log records that
 * @throws {TargetError | PermissionError} the recheck failed, and nothing was sent
 */
export async function executeRelease(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: ExecuteOptions,
  signal: AbortSignal,
): Promise<ReleaseReport> {
  requireUnrefused([...plan.refusedBy, ...plan.unanswered]);
  const sample = await startSample(backend, plan, options.verifyMs, signal);
  try {
    return await executeSteps(backend, plan, log, { ...options, sample }, signal);
  } finally {
    sample?.stop();
  }
}

interface StepOptions extends ExecuteOptions {
  readonly sample: ReleaseSample | undefined;
}

async function executeSteps(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: StepOptions,
  signal: AbortSignal,
): Promise<ReleaseReport> {
  const jobs = options.jobs ?? new JobRecheck(backend, [plan]);
  const notBegun = await pollAgain(backend, plan, jobs, signal);
  if (notBegun !== undefined) return withoutAct(notBegun);
  const begun = await recordIntent(log, auditFacts(plan, options.operator));
  if ('outcome' in begun) return withoutAct(begun);
  const { intent, record } = begun;
  const release = (): Promise<ReleaseResult> =>
    backend.release(plan.detail, releaseOptions(plan.request, options.timeoutMs), signal);
  let notified: Notified | undefined;
  let result: ReleaseResult;
  try {
    notified = await tellResource(plan, options, signal);
    result =
      notified?.told === false
        ? refusedRelease(`the --notify command failed: ${notified.reason}`, notReportedRemedy)
        : await inWords(backend, plan, await queryOnce(release), signal);
  } catch (error) {
    await record('interrupted', { reply: 'nothing was sent', notified });
    throw error;
  }
  if (result.outcome === 'released' && hasMaskedOwner(plan.detail))
    result = { ...result, undo: undefined };
  const verification = await verify(backend, plan, result, options, signal);
  const outcome = joinOutcome(result, verification);
  const logged = await record(outcome, { ...result, outcome, notified, verification });
  const exitCode = exitCodeOf(outcome, result, signal);
  return { outcome, result, notified, verification, log: logged, intent, exitCode };
}

const notReportedRemedy =
  'fix the --notify command, or update the resource manually and omit --notify';

/**
 * Returns undefined if there is no `--notify` command or no floor to report.
 * @throws {Interrupted} nothing was sent
 */
async function tellResource(
  plan: ReleasePlan,
  { notifyMs }: ExecuteOptions,
  signal: AbortSignal,
): Promise<Notified | undefined> {
  const { notify: command, reason } = plan.request;
  const about = { target: plan.display, clusterId: clusterIdOf(plan.probe), reason };
  const notice = command === undefined ? undefined : floorNotice(plan.detail, plan.preview, about);
  if (command === undefined || notice === undefined) return undefined;
  return notify(command, notice, notifyMs, signal);
}

function withoutAct(result: ReleaseResult): ReleaseReport {
  const { outcome } = result;
  const log = { kind: 'not-begun' } as const;
  const exitCode = exitOf[outcome];
  return { outcome, result, notified: undefined, verification: undefined, log, exitCode };
}

/** An interrupted verification is not a success, because its result is unknown. */
export function exitCodeOf(
  outcome: ReleaseOutcome,
  result: ReleaseResult,
  signal: AbortSignal,
): ExitCode {
  if (result.outcome === 'released' && (result.altered ?? []).length > 0)
    return exitCodes.inconclusive;
  const code = exitOf[outcome];
  return signal.aborted && code === exitCodes.ok ? exitCodes.interrupted : code;
}

/** The server's role, the lock's owner or its job may have changed while the operator reviewed the plan. */
async function pollAgain(
  backend: Backend,
  plan: ReleasePlan,
  jobs: JobRecheck,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  const otherServer = await changedServer(backend, plan.probe, signal);
  if (otherServer !== undefined) return otherServer;
  // A search can take seconds, so the lock is read after it.
  const jobChange = await jobs.objection(plan, signal);
  const sentAtMs = performance.now();
  const now = await inspectAgain(backend, plan.detail, signal);
  if (now === undefined || isAbsent(now, plan.detail.ref.holder)) return alreadyGone(noRequestSent);
  if (now.identity === undefined && now.holders.kind === 'partial') {
    return refusedRelease(
      `cannot check that the holder is unchanged: ${now.holders.reason}`,
      'run the command again',
    );
  }
  if (now.identity?.expect !== plan.detail.identity?.expect)
    return changeResult(plan.detail, now, noRequestSent);
  return (
    (await lateGrant(plan, now)) ??
    lateRenewal(plan, now, sentAtMs) ??
    lateActivity(plan, now, jobChange) ??
    lateEffect(backend, plan, signal)
  );
}

/** The record is unchanged, but its owner may have written it again. */
async function lateGrant(
  { detail, request }: ReleasePlan,
  now: LockDetail,
): Promise<ReleaseResult | undefined> {
  const marks = detail.identity?.marks;
  if (marks === undefined) return undefined;
  const change = await changeSince(marks, now, request);
  if (change?.isLaterGrant === true) return holderChanged(change.text, noRequestSent);
  if (releaseOptions(request, 0).sameLease !== true) return undefined;
  if (hasNewLease(marks, now.identity?.marks)) return leaseChanged(noRequestSent);
  return change && lateRefusal(change.text);
}

/** The operator has agreed only to the effects that the plan listed. */
async function lateEffect(
  backend: Backend,
  { detail, request, preview }: ReleasePlan,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  if (preview.endsSession === true && !request.overrides.has('no-renewal')) {
    const { outcome, note } = await backend.sample(detail, 0, signal);
    if (outcome === 'renewed') return lateRefusal(note);
  }
  const current = await backend.effects?.(detail, releaseOptions(request, 0), signal);
  const effect = unplannedEffect(preview.effects ?? [], current ?? []);
  return effect && lateRefusal(effect.text);
}

function lateRefusal(text: string): ReleaseResult {
  return refusedRelease(`after the plan was made: ${text}`, 'run the command again');
}

/** A holder that was idle during the plan may be working now. */
function lateActivity(
  { request, guards }: ReleasePlan,
  now: LockDetail,
  jobChange: string | undefined,
): ReleaseResult | undefined {
  if (jobChange !== undefined) return lateRefusal(jobChange);
  const isNew = (name: string): boolean =>
    !request.overrides.has(name) &&
    !guards.some((one) => one.name === name && one.state === 'refused');
  const objection = signsOfWork(now).find(({ name }) => isNew(name));
  return objection && lateRefusal(objection.text);
}

/** The time spent on the confirmation extends the observation. */
function lateRenewal(
  { sample, request, reading }: ReleasePlan,
  now: LockDetail,
  sentAtMs: number,
): ReleaseResult | undefined {
  if (sample?.outcome !== 'not-renewed' || request.overrides.has('no-renewal')) return undefined;
  const read = { fromMs: sentAtMs, toMs: performance.now() };
  const move = leaseMove(watchedLease(reading.read), reading.readAtMs, watchedLease(now), read);
  if (move?.kind === 'reset') {
    return refusedRelease(
      'a leader election reset the lease after the plan was made, which can hide a renewal',
      'run the release again',
    );
  }
  return move?.kind === 'renewed' ? leaseChanged(noRequestSent) : undefined;
}

/**
 * Describes a change that the server detected in the usual format, `planned grant → current grant`.
 * Keeps the server's description if the reread fails or no longer shows the change.
 */
async function inWords(
  backend: Backend,
  plan: ReleasePlan,
  result: ReleaseResult,
  signal: AbortSignal,
): Promise<ReleaseResult> {
  if (result.outcome !== 'changed-hands') return result;
  try {
    const now = await inspectAgain(backend, plan.detail, signal);
    const same = now?.identity?.expect === plan.detail.identity?.expect;
    if (now?.identity === undefined || same) return result;
    return {
      ...result,
      ...changeResult(plan.detail, now, result.reply),
      fenceRaisedTo: result.fenceRaisedTo,
    };
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    return result;
  }
}

async function verify(
  backend: Backend,
  plan: ReleasePlan,
  result: ReleaseResult,
  { verifyMs, onPoll, checksWaitersLater, sample }: StepOptions,
  signal: AbortSignal,
): Promise<Verification | undefined> {
  if (result.outcome !== 'released' && result.outcome !== 'unknown') return undefined;
  const { detail } = plan;
  try {
    const seen = await verifyRelease(
      backend,
      detail,
      expectationOf(plan),
      verifyMs,
      signal,
      onPoll,
    );
    if (checksWaitersLater === true) return withStored(seen, result);
    const checked = await withRemainingBlocker(backend, detail, seen, signal);
    return withResumption(detail, withStored(checked, result), await sample?.requests());
  } catch (error) {
    // A failed verification must not discard the release's outcome.
    return { outcome: 'unknown', note: `the lock could not be read again: ${errorMessage(error)}` };
  }
}

/** A record that looks free is not verified if it has other values than the plan showed. */
export function withStored(seen: Verification, result: ReleaseResult): Verification {
  if (result.outcome !== 'released' || result.stored === undefined) return seen;
  const { stored, altered = [] } = result;
  if (altered.length === 0) return { ...seen, note: `${seen.note}; stored ${stored.join(', ')}` };
  return seen.outcome === 'free'
    ? { outcome: 'unknown', note: altered.join('; ') }
    : { ...seen, note: [seen.note, ...altered].join('; ') };
}

export function joinOutcome(result: ReleaseResult, seen: Verification | undefined): ReleaseOutcome {
  if (result.outcome !== 'released') return result.outcome;
  if (seen?.outcome === 'came-back') return 'came-back';
  return seen?.outcome === 'taken-over' ? 'taken-over-by' : 'released';
}

function auditFacts(plan: ReleasePlan, operator: Operator) {
  const { request, detail } = plan;
  return {
    ...actFacts(plan, operator),
    expect: detail.identity?.expect,
    holder: releasedHolder(detail, plan.preview),
    holders: detail.holders,
    // Of several holders, the token may be that of another one.
    fence: valueOf(detail.holders)?.length === 1 ? detail.fence : undefined,
    holderStopped: request.holderStopped,
    unverified: plan.unverified.map(({ name }) => name),
    effects: plan.preview.effects,
    hold: request.holdMs,
    set: request.edit && plan.preview.row?.after,
    endSession: request.endSession,
    fenceFloor: request.fenceFloor,
    // Omit the command, which may contain a secret.
    notify: request.notify !== undefined,
  };
}
