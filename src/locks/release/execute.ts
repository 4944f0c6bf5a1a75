/**
 * Carries a plan out, in this order: look again, intent on disk, the resource told of the floor, the
 * atomic release, a few seconds of verification, outcome on disk. Ctrl-C before the write touches nothing; after it the outcome
 * is still recorded.
 */
import type { Backend } from '../backend.ts';
import { exitCodes, FencepostError, type ExitCode } from '../../domain/errors.ts';
import type { LockDetail } from '../../domain/lock/lock.ts';
import type { ReleaseOutcome, ReleaseResult } from '../../domain/lock/release.ts';
import {
  actFacts,
  queryOnce,
  changedServer,
  exitOfResult,
  nothingSent,
  reasonOf,
  recordIntent,
  recordOutcome,
  refusal,
  requireUnrefused,
  type LogResult,
  type Operator,
} from './act.ts';
import { placeWord, type AuditLog } from './audit-log.ts';
import { outlivesDeadline } from './deadline.ts';
import { floorNotice, notify, type Notified } from './notify.ts';
import { changeWords, clusterIdOf, releaseOptions, type ReleasePlan } from './plan.ts';
import { verifyRelease, type OnPoll, type Verification } from './verify.ts';
import { inspectAgain, isAbsent } from './presence.ts';

export interface ExecuteOptions {
  readonly operator: Operator;
  readonly timeoutMs: number;
  readonly verifyMs: number;
  /** Deadline of the command that is told of the floor. */
  readonly notifyMs: number;
  /** Told after each look of the verification. */
  readonly onPoll?: OnPoll;
}

export interface ReleaseReport {
  readonly outcome: ReleaseOutcome;
  readonly result: ReleaseResult;
  /** With `--notify`: whether the resource heard of the floor. */
  readonly notified: Notified | undefined;
  /** Undefined when nothing was sent, or nothing deleted. */
  readonly verification: Verification | undefined;
  readonly log: LogResult;
  /** The log line of the intent, if one was written. */
  readonly intent?: string;
  readonly exitCode: ExitCode;
}

export const exitOf: Readonly<Record<ReleaseOutcome, ExitCode>> = {
  ...exitOfResult,
  'taken-over-by': exitCodes.ok,
  'came-back': exitCodes.inconclusive,
};

/**
 * Executes a plan that no guard refuses. Refusals and changes seen on the way are outcomes.
 * @throws {GuardRefused} a guard refuses
 * @throws {Interrupted} before the write: nothing was touched, and the log says so
 * @throws {TargetError | PermissionError} the server cannot be asked any more: nothing was sent
 */
export async function executeRelease(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: ExecuteOptions,
  signal: AbortSignal,
): Promise<ReleaseReport> {
  requireUnrefused(plan.refusedBy);
  const notBegun = await pollAgain(backend, plan, signal);
  if (notBegun !== undefined) return withoutAct(notBegun);
  const facts = auditFacts(plan, options.operator);
  const begun = await recordIntent(log, facts);
  if ('outcome' in begun) return withoutAct(begun);
  const { lock, clusterId } = facts;
  const intent = placeWord(begun);
  const record = (outcome: string, more: object): Promise<LogResult> =>
    recordOutcome(log, { kind: 'outcome', lock, clusterId, intent, outcome, ...more });
  const release = (): Promise<ReleaseResult> =>
    backend.release(plan.detail, releaseOptions(plan.request, options.timeoutMs), signal);
  let notified: Notified | undefined;
  let result: ReleaseResult;
  try {
    notified = await tellResource(plan, options, signal);
    result =
      notified?.told === false
        ? refusal(`the --notify command failed: ${notified.reason}`, notReportedRemedy)
        : await inWords(backend, plan, await queryOnce(release), signal);
  } catch (error) {
    await record('interrupted', { reply: 'nothing was sent', notified });
    throw error;
  }
  const verification = await verify(backend, plan, result, options, signal);
  const outcome = joinOutcome(result, verification);
  const logged = await record(outcome, { ...result, outcome, notified, verification });
  const exitCode = exitCodeOf(outcome, signal);
  return { outcome, result, notified, verification, log: logged, intent, exitCode };
}

const notReportedRemedy =
  'fix the --notify command, or update the resource manually and omit --notify';

/** Undefined: nobody asked for it. @throws {Interrupted} nothing was sent */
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

/** An interrupted look at the result is no success: what it would have shown is not known. */
function exitCodeOf(outcome: ReleaseOutcome, signal: AbortSignal): ExitCode {
  const code = exitOf[outcome];
  return signal.aborted && code === exitCodes.ok ? exitCodes.interrupted : code;
}

/** The server may have changed its role, and the lock its owner, while a person was reading. */
async function pollAgain(
  backend: Backend,
  plan: ReleasePlan,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  const otherServer = await changedServer(backend, plan.probe, signal);
  if (otherServer !== undefined) return otherServer;
  const sentAtMs = performance.now();
  const now = await inspectAgain(backend, plan.detail, signal);
  if (now === undefined || isAbsent(now, plan.detail.ref.holder))
    return { ...nothingSent, outcome: 'already-gone' };
  if (now.identity === undefined && now.holders.kind === 'partial') {
    return refusal(
      `cannot check that the holder is unchanged: ${now.holders.reason}`,
      'run the command again',
    );
  }
  if (now.identity?.expect === plan.detail.identity?.expect)
    return lateRenewal(plan, now, sentAtMs);
  const what = changeWords(plan.detail, now);
  return { ...nothingSent, outcome: 'changed-hands', now: what };
}

/** The time spent on the confirmation extends the observation. */
function lateRenewal(
  { sample, request, deadlineMs }: ReleasePlan,
  now: LockDetail,
  sentAtMs: number,
): ReleaseResult | undefined {
  if (sample?.outcome !== 'not-renewed' || request.overrides.has('no-renewal')) return undefined;
  if (!outlivesDeadline(now, sentAtMs, deadlineMs)) return undefined;
  return refusal(
    'the lease was extended after the plan was made, so the holder may be alive',
    'let it finish, or stop its process and plan again',
  );
}

/**
 * A change that the server itself found, in the words of every other one: the grant of the plan, an
 * arrow, the grant that is there. A look that fails, or comes too late, leaves the server's words.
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
    return { ...result, now: changeWords(plan.detail, now) };
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    return result;
  }
}

async function verify(
  backend: Backend,
  plan: ReleasePlan,
  result: ReleaseResult,
  { verifyMs, onPoll }: ExecuteOptions,
  signal: AbortSignal,
): Promise<Verification | undefined> {
  if (result.outcome !== 'released' && result.outcome !== 'unknown') return undefined;
  const holdOwner = plan.request.holdMs === undefined ? undefined : plan.request.holdOwner;
  try {
    return await verifyRelease(backend, plan.detail, holdOwner, verifyMs, signal, onPoll);
  } catch (error) {
    // The release is done: a look that fails must not lose its outcome.
    return { outcome: 'unknown', note: `the lock could not be read again: ${reasonOf(error)}` };
  }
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
    holder: detail.ref.holder,
    holders: detail.holders,
    unverified: plan.unverified.map(({ name }) => name),
    hold: request.holdMs,
    endSession: request.endSession,
    fenceFloor: request.fenceFloor,
    // Only that it was asked for: a command line may hold a secret.
    notify: request.notify !== undefined,
  };
}
