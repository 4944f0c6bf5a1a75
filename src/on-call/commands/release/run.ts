/** Implements `release`: plan, show, confirm, execute, report. */
import { releaseWithSuccessors } from '../../release/successors.ts';
import type { Backend } from '../../../locks/backend.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { exitCodes, Interrupted, LockChanged, type ExitCode } from '../../../base/domain/errors.ts';
import type { AuditLog } from '../../release-log/audit-log.ts';
import { planRelease, type PlanRequest, type ReleasePlan } from '../../release/plan.ts';
import { AbsentOnReplica } from '../../release/presence.ts';
import { waitForExpiry } from '../../release/wait-expiry.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import type { Io } from '../../../cli/io.ts';
import { leaseWatch } from '../common/lease-watch.ts';
import { takeSample } from '../common/sample.ts';
import { namedLock } from '../common/lock-name.ts';
import { withProgress } from '../../../cli/output.ts';
import {
  contextRules,
  mustType,
  openAuditLog,
  refusePattern,
  refuseTwoLocks,
  typeName,
} from '../common/release-consent.ts';
import { withTarget } from '../../../cli/target-options.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { showOutcome } from './outcome.ts';
import { planJson, showPlan } from './output.ts';
import { isSignOfLife } from '../../reports/release-verdict.ts';
import {
  askQuestions,
  canAsk,
  askAboutHolder,
  askAboutLiveHolder,
  askWhetherLock,
} from './questions.ts';
import { askMissingReason, askOptionalReason, withReason } from './reason.ts';
import { executeOptions, toRequest, underContext } from './request.ts';
import { lockNow } from '../../../locks/model/lock-now.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { RecordedHold } from '../../recordings/recorded-holds.ts';
import { readRecordedHolds } from '../../release/recorded-holds.ts';
import { isRefusedByWatch, startWatch } from './background-watch.ts';

/**
 * Plans a release and, with `--execute`, performs it.
 * @throws {UsageError} the name is a pattern or is ambiguous, or an override is invalid
 * @throws {GuardRefused} a guard refuses, or the typed name does not match
 * @throws {LockChanged} the lock is gone or has another holder; nothing was deleted
 */
export async function runRelease(
  word: string,
  given: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  refusePattern(word);
  const { name, options } = await namedLock(word, { ...given, account: 'release' }, io);
  const requested = toRequest(name, options, io);
  return withTarget(options, io, async (backend, chosen) => {
    await refuseTwoLocks(backend, name, options, io);
    const file = options.recording ?? chosen.context?.recording;
    const recordedHolds = async (lock: Text): Promise<readonly RecordedHold[]> =>
      file === undefined
        ? []
        : ((await readRecordedHolds(file, backend, [lock], io.signal)).get(lock) ?? []);
    const rules = await contextRules(chosen, options, io);
    const request = underContext({ ...requested, recordedHolds }, chosen, rules, options);
    if (options.waitExpiry === true) return wait(backend, request, options, io);
    const log = await openAuditLog(options, io);
    const watchesWhileAsking =
      request.execute &&
      io.inIsTerminal &&
      options.output !== 'json' &&
      mustType(request, options, io);
    const plan = await makePlan(backend, { ...request, watchesWhileAsking }, log, io).catch(
      async (error: unknown) => {
        if (options.output === 'json') await tellChange(error, backend, request, io);
        throw error;
      },
    );
    return carryOut(backend, plan, log, options, io);
  });
}

/** Shows the plan and, if it can be executed, asks for what it lacks and executes it. */
async function carryOut(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  if (options.execute !== true || (plan.refusedBy.length > 0 && !canAsk(plan)))
    return showPlanOnly(plan, options, io);
  if (!mustType(plan.request, options, io)) {
    // No plan is shown here, and no guard can see every risk of ending a session.
    for (const warning of plan.preview.endsSession === true ? plan.preview.warnings : [])
      io.err(`fencepost: warning: ${warning}\n`);
    return execute(backend, plan, log, options, io);
  }
  if (options.output !== 'json') await showPlan(plan, options, io);
  if (plan.refusedBy.some(isSignOfLife)) {
    const overruled = await askAboutLiveHolder(await askWhetherLock(plan, io), io);
    return execute(backend, await confirmTyped(overruled, options, io), log, options, io);
  }
  const answered = await askWhileWatching(backend, plan, log, options, io);
  if ('watchMs' in answered) {
    const next = await watchLonger(backend, plan, answered.watchMs, log, io);
    return next === undefined ? exitCodes.ok : carryOut(backend, next, log, options, io);
  }
  return isRefusedByWatch(answered)
    ? carryOut(backend, answered, log, options, io)
    : execute(backend, answered, log, options, io);
}

/** Returns the confirmed plan, the plan that a renewal has refused, or the wish to watch longer. */
async function askWhileWatching(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: ReleaseCommandOptions,
  io: Io,
): ReturnType<typeof askAboutHolder> {
  const watch = startWatch(backend, plan, log, io);
  try {
    // Only these prompts are cut short. The rest of a reason or a name would be typed into the shell.
    const untilObjection = { ...io, signal: AbortSignal.any([io.signal, watch.objection]) };
    const answered = await askWhetherLock(plan, untilObjection)
      .then((lock) => askAboutHolder(lock, untilObjection))
      .catch((error: unknown) => {
        if (error instanceof Interrupted && watch.objection.aborted) return plan;
        throw error;
      });
    if (watch.objection.aborted) return await watch.finish();
    if ('watchMs' in answered) return answered;
    const confirmed = await confirmTyped(answered, options, io);
    const watched = await watch.finish();
    if (isRefusedByWatch(watched)) return watched;
    return { ...confirmed, sample: watched.sample, guards: watched.guards };
  } finally {
    await watch.stop();
  }
}

/** Plans the release of the same grant again. Undefined if the grant has ended by itself. */
async function watchLonger(
  backend: Backend,
  { request, detail, evaluatedAtMs, expectValue }: ReleasePlan,
  atMostMs: number,
  log: AuditLog,
  io: Io,
): Promise<ReleasePlan | undefined> {
  // The next plan can then see a renewal that came while the operator was reading this one.
  request.sightings?.note(lockNow(detail, undefined, evaluatedAtMs, performance.now()));
  const longer = { ...request, expect: expectValue, observe: { atMostMs } };
  try {
    return await makePlan(backend, longer, log, io);
  } catch (error) {
    if (!(error instanceof LockChanged)) throw error;
    await io.out(`ended by itself   ${error.message}; nothing was deleted\n`);
    return undefined;
  }
}

function makePlan(
  backend: Backend,
  request: PlanRequest,
  log: AuditLog,
  io: Io,
): Promise<ReleasePlan> {
  return withProgress('reading the lock', io, (say, tell) => {
    // Before a question, the progress line is enough.
    const announce = request.watchesWhileAsking === true ? () => undefined : tell;
    const onJobWait = (): void => {
      say('looking for its job…');
    };
    return planRelease(
      backend,
      { ...request, onJobWait, takeSample: (signal) => takeSample(backend, request, signal, tell) },
      log,
      io.signal,
      leaseWatch(request.observe, say, announce),
    );
  });
}

/** Prints a JSON outcome if no plan could be made. The error also goes to stderr. */
async function tellChange(
  error: unknown,
  backend: Backend,
  request: PlanRequest,
  io: Io,
): Promise<void> {
  if (!(error instanceof LockChanged || error instanceof AbsentOnReplica)) return;
  await io.out(
    `${toJsonText({
      schemaVersion,
      lock: request.ref.name,
      target: backend.display,
      executed: false,
      ...(error instanceof AbsentOnReplica
        ? { outcome: 'refused', refusedBy: [error.guard] }
        : { outcome: error.code }),
      reason: error.message,
    })}\n`,
  );
}

async function showPlanOnly(
  plan: ReleasePlan,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  if (options.output === 'json') await io.out(`${toJsonText(planJson(plan))}\n`);
  else await showPlan(plan, options, io);
  return plan.refusedBy.length > 0 && !canAsk(plan) ? exitCodes.refused : exitCodes.ok;
}

async function execute(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  const how = executeOptions(plan.request, options);
  const report = await withProgress('releasing', io, (say) => {
    const onPoll = (seen: string, elapsedMs: number, totalMs: number): void => {
      say(`now ${seen}; verifying, ${formatDuration(elapsedMs)} of ${formatDuration(totalMs)}…`);
    };
    return releaseWithSuccessors(backend, plan, log, { ...how, onPoll }, io.signal);
  });
  await showOutcome(plan, report, options, io);
  return report.exitCode;
}

/** Prompts for the remaining decisions, the reason and the lock name. */
async function confirmTyped(
  plan: ReleasePlan,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ReleasePlan> {
  const answered = await askQuestions(plan, io);
  const reason = (await askMissingReason([plan], io)) ?? (await askOptionalReason(plan, io));
  await typeName(
    plan.detail.ref.name,
    { act: 'release', undone: 'nothing was deleted' },
    options,
    io,
  );
  return withReason(answered, reason);
}

async function wait(
  backend: Backend,
  request: PlanRequest,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  const waited = await withProgress('reading the lock', io, (say) =>
    waitForExpiry(backend, request, io.signal, (leftMs) => {
      say(`waiting for the lease to expire: ${formatDuration(leftMs)} left…`);
    }),
  );
  const lock = request.ref.name;
  if (options.output === 'json') {
    await io.out(`${toJsonText({ schemaVersion, lock, outcome: 'ended-by-itself', ...waited })}\n`);
  } else {
    await io.out(
      `ended by itself   ${lock}   after ${formatDuration(waited.waitedMs)}; now ${waited.now}; nothing was deleted\n`,
    );
  }
  return exitCodes.ok;
}
