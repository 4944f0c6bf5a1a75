/**
 * Removes a lock's expired entries. After a guarded plan, follows the same steps as a release:
 * recheck, log the intent, remove atomically, verify, log the outcome.
 */
import type { Obstacle } from '../../locks/ability.ts';
import type { Backend } from '../../locks/backend.ts';
import {
  GuardRefused,
  LockChanged,
  type ExitCode,
  errorMessage,
} from '../../base/domain/errors.ts';
import { unknown } from '../../base/domain/known.ts';
import type { Leftovers, LockDetail } from '../../locks/model/lock.ts';
import type { ServerInfo } from '../../locks/model/server-info.ts';
import type { ReleasePreview, ReleaseResult } from '../../locks/model/release.ts';
import {
  unknownRelease,
  refusedRelease,
  alreadyGone,
  holderChanged,
  noRequestSent,
} from '../../locks/release-results.ts';
import { releasePreview } from '../../locks/release-preview.ts';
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
import type { GuardInput } from './guard.ts';
import { holderKept, sameLeftovers, timesPassed } from './guards/leftovers.ts';
import { formatRecognized } from './guards/lock.ts';
import { auditWritable, nameConfirmed, reasonGiven } from './guards/operator.ts';
import {
  accountMayRelease,
  clockUnused,
  clusterHealthy,
  rightCluster,
  writableSide,
} from './guards/server.ts';
import { checkOverrides, standing } from './overrides.ts';
import type { PlanRequest, ReleaseMemory, GuardedPlan } from './plan.ts';
import { withPreflight } from './preflight.ts';
import { inspectAgain, inspectNamed } from './presence.ts';

export interface CleanPlan extends GuardedPlan {
  readonly leftovers: Leftovers;
}

export interface CleanReport {
  /** `released` means that all entries were removed. */
  readonly result: ReleaseResult;
  /** The state immediately afterward. Undefined if nothing was removed. */
  readonly seen: string | undefined;
  readonly log: LogResult;
  readonly exitCode: ExitCode;
}

export const cleanAtomicity =
  'one script or transaction: entries are removed only if all of them are unchanged';

/**
 * Inspects the lock and evaluates the guards.
 * @throws {GuardRefused} `nothing-kept` if this lock service never has leftovers
 * @throws {LockChanged} `no-such-lock`, `nothing-left`, or `changed-hands` if the leftovers do not
 * match `expect`
 * @throws {UsageError} for an invalid override
 */
export async function planClean(
  backend: Backend,
  request: PlanRequest,
  memory: Pick<ReleaseMemory, 'problem'>,
  signal: AbortSignal,
): Promise<CleanPlan> {
  const { cleaning, display } = backend;
  if (!cleaning.can) throw nothingKept(cleaning);
  const probe = await backend.probe(signal);
  const { detail, leftovers } = await inspect(backend, request, probe, signal);
  const input: GuardInput = {
    probe,
    detail: { ...detail, identity: leftovers.identity },
    sample: undefined,
    preview: previewOf(leftovers),
    holdPossible: false,
    request,
    soonMs: 0,
    lastReleaseAgoMs: undefined,
    recentReleases: 0,
    auditProblem: memory.problem,
  };
  const reason = reasonGiven(input);
  const judged = [
    rightCluster(input),
    writableSide(input),
    clusterHealthy(input),
    accountMayRelease(input),
    formatRecognized(input),
    sameLeftovers(leftovers, input),
    timesPassed(leftovers),
    holderKept(input),
    ...(reason === undefined ? [] : [reason]),
    nameConfirmed(input),
    auditWritable(input),
    clockUnused(input),
  ];
  const guards = withPreflight(judged, await cleaning.preflight(detail, signal));
  checkOverrides(request.overrides, guards);
  const refusedBy = standing(guards, request.overrides);
  return { request, display, probe, detail, leftovers, guards, refusedBy };
}

function nothingKept({ reason, remedy }: Obstacle): GuardRefused {
  return new GuardRefused(`cannot clean this lock: ${reason}`, {
    code: 'nothing-kept',
    ...(remedy === undefined ? {} : { hint: remedy }),
  });
}

async function inspect(
  backend: Backend,
  { ref, expect }: PlanRequest,
  probe: ServerInfo,
  signal: AbortSignal,
): Promise<Pick<CleanPlan, 'detail' | 'leftovers'>> {
  const detail = await inspectNamed(backend, ref, signal);
  if (detail === undefined) {
    throw changed('no-such-lock', `"${ref.name}": no such lock on ${backend.display}`);
  }
  const { leftovers } = detail;
  if (leftovers === undefined) {
    requireRead(detail, probe);
    throw changed(
      'nothing-left',
      `"${ref.name}": nothing is left to clean; the lock state is ${detail.state}`,
    );
  }
  const now = leftovers.identity.expect;
  if (expect === undefined || expect === now) return { detail, leftovers };
  throw changed(
    'changed-hands',
    `the expired entries of "${ref.name}" changed after they were inspected: ${expect} → ${now}`,
  );
}

/** "Nothing is left" requires every key of the lock and the server's clock. */
function requireRead({ ref, notes }: LockDetail, { clockOffsetMs: clock }: ServerInfo): void {
  const unread = notes.find(({ code }) => code === 'part-unreadable')?.text;
  const reason = clock.kind === 'unknown' ? clock.reason : unread;
  if (reason === undefined) return;
  throw new GuardRefused(`cannot check "${ref.name}" for expired entries: ${reason}`, {
    code: 'guard-refused',
    hint: 'grant the account +time and read access to every key of the lock',
  });
}

function changed(code: string, message: string): LockChanged {
  return new LockChanged(message, {
    code,
    hint: 'nothing was removed; check the lock with `fencepost show`',
  });
}

function previewOf({ removes, wakes }: Leftovers): ReleasePreview {
  return releasePreview(undefined, {
    deletes: removes,
    wakes,
    next: unknown('clean does not determine which waiter acquires the lock next'),
    atomicity: cleanAtomicity,
  });
}

/**
 * Executes a plan that passed its guards. Later refusals and changes are returned as outcomes.
 * @throws {GuardRefused} if a guard refuses
 * @throws {Interrupted} nothing was sent, and the log records that
 * @throws {TargetError | PermissionError} the recheck failed, and nothing was sent
 */
export async function executeClean(
  backend: Backend,
  plan: CleanPlan,
  log: AuditLog,
  { operator, timeoutMs }: { readonly operator: Operator; readonly timeoutMs: number },
  signal: AbortSignal,
): Promise<CleanReport> {
  requireUnrefused(plan.refusedBy);
  const before = await pollAgain(backend, plan, signal);
  if (before !== undefined) return notBegun(before);
  const begun = await recordIntent(log, factsOf(plan, operator));
  if ('outcome' in begun) return notBegun(begun);
  const { record } = begun;
  const { cleaning } = backend;
  const clean = async (): Promise<ReleaseResult> =>
    cleaning.can
      ? cleaning.clean(plan.detail, { timeoutMs }, signal)
      : refusedRelease(cleaning.reason, cleaning.remedy ?? 'do not clean this lock');
  let result: ReleaseResult;
  try {
    result = await queryOnce(clean);
  } catch (error) {
    await record('interrupted', { reply: 'nothing was sent' });
    throw error;
  }
  const { seen, remaining } = await afterwards(backend, plan, result, signal);
  if (remaining > 0 && result.outcome === 'released') {
    const reason = `${remaining} of the removed entries are present again`;
    result = unknownRelease(reason, result.reply);
  }
  const outcome = cleanWord(result);
  const logged = await record(outcome, { ...result, outcome, seen });
  return { result, seen, log: logged, exitCode: exitOfResult[result.outcome] };
}

/** Maps a release outcome to its name for `clean`. */
export function cleanWord({ outcome }: ReleaseResult): string {
  if (outcome === 'released') return 'cleaned';
  return outcome === 'changed-hands' ? 'changed' : outcome;
}

function notBegun(result: ReleaseResult): CleanReport {
  const exitCode = exitOfResult[result.outcome];
  return { result, seen: undefined, log: { kind: 'not-begun' }, exitCode };
}

async function pollAgain(
  backend: Backend,
  { probe, detail, leftovers }: CleanPlan,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  const otherServer = await changedServer(backend, probe, signal);
  if (otherServer !== undefined) return otherServer;
  const now = await inspectAgain(backend, detail, signal);
  // Entries that are no longer expired may still exist.
  if (now === undefined || (now.leftovers === undefined && now.state === 'free'))
    return alreadyGone(noRequestSent);
  const [was, is] = [leftovers.identity.expect, now.leftovers?.identity.expect ?? 'none'];
  if (was === is) return undefined;
  return holderChanged(`the expired entries changed: ${was} → ${is}`, noRequestSent);
}

/** Rereads the lock to verify that the entries are gone. */
async function afterwards(
  backend: Backend,
  { detail, leftovers }: CleanPlan,
  { outcome }: ReleaseResult,
  signal: AbortSignal,
): Promise<{ readonly seen: string | undefined; readonly remaining: number }> {
  if (outcome !== 'released' && outcome !== 'unknown') return { seen: undefined, remaining: 0 };
  try {
    const now = await inspectAgain(backend, detail, signal);
    const left = new Set(now?.leftovers?.removes.map(({ record }) => record));
    const remaining = leftovers.removes.filter(({ record }) => left.has(record)).length;
    const gone = remaining === 0 ? 'all entries are removed' : `${remaining} entries remain`;
    const more = left.size > remaining ? '; more entries have expired, so run clean again' : '';
    return { seen: `read again: ${gone}; the lock is ${stateAfter(now)}${more}`, remaining };
  } catch (error) {
    // A failed verification must not discard the outcome.
    return { seen: `the lock could not be read again: ${errorMessage(error)}`, remaining: 0 };
  }
}

function stateAfter(now: LockDetail | undefined): string {
  if (now === undefined) return 'free and has no queue';
  const { state, waiters } = now;
  if (waiters.kind === 'exact') return `${state}; ${waiters.list.length} in the queue`;
  return waiters.kind === 'count' ? `${state}; ${waiters.count} waiting` : state;
}

function factsOf(plan: CleanPlan, operator: Operator) {
  const { identity, removes } = plan.leftovers;
  return { act: 'clean', ...actFacts(plan, operator), expect: identity.expect, removes };
}
