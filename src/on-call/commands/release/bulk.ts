/** `release --from CAPTURE`: one plan, one confirmation and one verification period. */
import { exitCodes, GuardRefused, type ExitCode } from '../../../base/domain/errors.ts';
import type { Text } from '../../../base/domain/text.ts';
import { locksOfTarget } from '../../captures/locks-of-target.ts';
import { openCapture } from '../../captures/read-capture.ts';
import { executeBulkRelease } from '../../release/bulk-execute.ts';
import { planBulkRelease, type BulkPlan } from '../../release/bulk-plan.ts';
import { clusterIdOf, type PlanRequest, type ReleasePlan } from '../../release/plan.ts';
import type { Io } from '../../../cli/io.ts';
import { withProgress } from '../../../cli/output.ts';
import { askLine } from '../../../cli/prompts.ts';
import { contextRules, mustType, openAuditLog } from '../common/release-consent.ts';
import { withTarget } from '../../../cli/target-options.ts';
import { bulkRows, showBulkOutcome, showBulkPlan, type BulkRow } from './bulk-output.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { askMissingReason, withReason } from './reason.ts';
import { executeOptions, toRequest, underContext } from './request.ts';
import {
  confirmed,
  holderNotConfirmed,
  isQuestion,
  isYes,
  withHolderStopped,
} from './questions.ts';
import { readRecordedHolds } from '../../release/recorded-holds.ts';

/** The target comes from the options. An address in the file is never connected to. */
export async function runBulkRelease(
  file: string,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  const requested = toRequest('', options, io);
  const capture = await openCapture(file);
  const { signal } = io;
  return withTarget({ ...options, account: 'release' }, io, async (backend, chosen) => {
    const { display } = backend;
    const rules = await contextRules(chosen, options, io);
    const request = underContext(requested, chosen, rules, options);
    const probe = await backend.probe(signal);
    const locks = await locksOfTarget(capture, display, clusterIdOf(probe));
    const recording = options.recording ?? chosen.context?.recording;
    const names = locks.map(({ ref }) => ref.name);
    const holds =
      recording === undefined
        ? undefined
        : await readRecordedHolds(recording, backend, names, signal);
    const recordedHolds: PlanRequest['recordedHolds'] = (name) =>
      Promise.resolve(holds?.get(name) ?? []);
    // Confirming the capture confirms each name in it.
    const requestFor = (name: Text): PlanRequest =>
      underContext(
        { ...requested, ref: { ...requested.ref, name }, confirm: name, recordedHolds },
        chosen,
        rules,
        options,
      );
    if (capture.header.targets.length > 1)
      io.err(`fencepost: the capture has several targets; this plan covers only ${display}\n`);
    checkConfirmOption(locks.length, options, io);
    const log = await openAuditLog(options, io);
    const strict = await withProgress('reading the locks', io, (onProgress) =>
      planBulkRelease(locks, { backend, probe, memory: log, signal, requestFor, onProgress }),
    );
    let plan = withAnswers(strict, askedGuards);
    const how = executeOptions(request, options);
    const view = {
      request,
      probe,
      display,
      verifyMs: how.verifyMs,
      json: options.output === 'json',
      verbose: options.verbose === true,
      captured: new Map(locks.map((lock) => [lock.ref.name, lock])),
      end: capture.end(),
    };
    const executing = request.execute && plan.ready.length > 0;
    if (!executing || !view.json) await showBulkPlan(plan, view, io);
    if (!executing) return exitCodeOf(bulkRows(plan));
    if (mustType(request, options, io)) plan = await confirmTyped(strict, io);
    const report = await withProgress('releasing', io, (onProgress) =>
      executeBulkRelease(plan.ready, { ...how, backend, log, signal, onProgress }),
    );
    await showBulkOutcome(plan, report, view, io);
    return report.stoppedBy?.exitCode ?? exitCodeOf(bulkRows(plan, report));
  });
}

/** `--confirm` counts the captured locks, so that the same command can be repeated. */
function checkConfirmOption(
  count: number,
  { confirm, execute }: ReleaseCommandOptions,
  io: Io,
): void {
  const valid =
    confirm === undefined ? execute !== true || io.inIsTerminal : confirm === String(count);
  if (!valid)
    throw notConfirmed(
      '--confirm must be the number of locks in the --from file',
      `use --confirm ${count}`,
    );
}

/** A worker's name, as the value of a plain key, raises these doubts about each of its locks. */
const askedGuards: readonly string[] = ['owner-distinct', 'format-recognised'];

/** The plan as it is if the operator's answers on a terminal settle these guards. */
function withAnswers(plan: BulkPlan, names: readonly string[]): BulkPlan {
  const isSettled = (one: ReleasePlan): boolean =>
    one.refusedBy.every((guard) => names.includes(guard.name) && isQuestion(guard, one));
  const settled = plan.refused.filter(isSettled).map((one) => {
    const answers = one.refusedBy.map(({ name }) => [name, confirmed] as const);
    const overrides = new Map([...one.request.overrides, ...answers]);
    return { ...one, request: { ...one.request, overrides }, refusedBy: [] };
  });
  return {
    ...plan,
    ready: [...plan.ready, ...settled],
    refused: plan.refused.filter((one) => !isSettled(one)),
  };
}

/** Records that the operator does not call locks are skipped. The question about the holders covers their names. */
async function confirmTyped(strict: BulkPlan, io: Io): Promise<BulkPlan> {
  const [all, sure] = [withAnswers(strict, askedGuards), withAnswers(strict, ['owner-distinct'])];
  const doubtful = all.ready.length - sure.ready.length;
  const aboutData = `Is each doubtful record (${doubtful}) a lock, and not application data? [y/N] `;
  const plan = doubtful > 0 && isYes(await askLine(aboutData, io)) ? all : sure;
  if (plan.ready.length === 0) return plan;
  const count = String(plan.ready.length);
  const isAsked =
    plan.ready.length > strict.ready.length ||
    plan.ready.some(({ unanswered }) => unanswered.length > 0);
  const question = 'Have you checked that each holder has stopped? [y/N] ';
  if (isAsked && !isYes(await askLine(question, io))) throw holderNotConfirmed();
  const reason = await askMissingReason(plan.ready, io);
  const typed = await askLine(`Type the number of locks to release (${count}): `, io);
  if (typed.trim() !== count)
    throw notConfirmed('the number typed does not match the plan', `the number is ${count}`);
  return { ...plan, ready: plan.ready.map((one) => withReason(withHolderStopped(one), reason)) };
}

function notConfirmed(message: string, hint: string): GuardRefused {
  return new GuardRefused(message, {
    code: 'not-confirmed',
    hint: `nothing was deleted; ${hint}`,
  });
}

/** Most serious first. A lock that is already gone is not a failure: a rerun finds many. */
const failures = [
  ['foreign-removed', exitCodes.violated],
  ['unknown', exitCodes.inconclusive],
  ['came-back', exitCodes.inconclusive],
  ['refused', exitCodes.refused],
  ['changed-hands', exitCodes.changed],
] as const;

function exitCodeOf(rows: readonly BulkRow[]): ExitCode {
  return (
    failures.find(([failure]) => rows.some(({ outcome }) => outcome === failure))?.[1] ??
    exitCodes.ok
  );
}
