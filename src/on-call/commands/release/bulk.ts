/** `release --from CAPTURE`: one plan, one confirmation and one verification period. */
import { exitCodes, GuardRefused, type ExitCode } from '../../../base/domain/errors.ts';
import type { Text } from '../../../base/domain/text.ts';
import { locksOfTarget } from '../../captures/locks-of-target.ts';
import { openCapture } from '../../captures/read-capture.ts';
import { executeBulkRelease } from '../../release/bulk-execute.ts';
import { planBulkRelease, type BulkPlan } from '../../release/bulk-plan.ts';
import { clusterIdOf, type PlanRequest } from '../../release/plan.ts';
import type { Io } from '../../../cli/io.ts';
import { withProgress } from '../../../cli/output.ts';
import { askLine } from '../../../cli/prompts.ts';
import { contextRules, mustType, openAuditLog } from '../common/release-consent.ts';
import { withTarget } from '../../../cli/target-options.ts';
import { bulkRows, showBulkOutcome, showBulkPlan, type BulkRow } from './bulk-output.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { askMissingReason, withReason } from './reason.ts';
import { executeOptions, toRequest, underContext } from './request.ts';
import { holderNotConfirmed, isYes, withHolderStopped } from './questions.ts';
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
    let plan = await withProgress('reading the locks', io, (onProgress) =>
      planBulkRelease(locks, { backend, probe, memory: log, signal, requestFor, onProgress }),
    );
    const how = executeOptions(request, options);
    const view = {
      request,
      probe,
      display,
      verifyMs: how.verifyMs,
      json: options.output === 'json',
    };
    const executing = request.execute && plan.ready.length > 0;
    if (!executing || !view.json) await showBulkPlan(plan, view, io);
    if (!executing) return exitCodeOf(bulkRows(plan));
    if (mustType(request, options, io)) plan = await confirmTyped(plan, io);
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

async function confirmTyped(plan: BulkPlan, io: Io): Promise<BulkPlan> {
  const count = String(plan.ready.length);
  const undecided = plan.ready.filter(({ unanswered }) => unanswered.length > 0).length;
  const question = `Have you checked that each holder has stopped (${undecided} undecided)? [y/N] `;
  if (undecided > 0 && !isYes(await askLine(question, io))) throw holderNotConfirmed();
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
