/** Implements `clean`: plan, confirm, execute and report. */
import type { Backend } from '../../../locks/backend.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { AuditLog } from '../../release-log/audit-log.ts';
import {
  cleanAtomicity,
  cleanWord,
  executeClean,
  planClean,
  type CleanPlan,
  type CleanReport,
} from '../../release/clean.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { ownerWord } from '../../reports/owners.ts';
import { planLines } from '../../reports/release-plan.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import type { Io } from '../../../cli/io.ts';
import { namedLock } from '../common/lock-name.ts';
import { cleanCommand, confirmFlag } from '../common/next-command.ts';
import { paintFor, progressOn, ticking, asLines } from '../../../cli/output.ts';
import {
  requestedAction,
  contextRules,
  mustType,
  openAuditLog,
  operator,
  refusePattern,
  refuseTwoLocks,
  typeName,
  type ActOptions,
} from '../common/release-consent.ts';
import { withTarget } from '../../../cli/target-options.ts';
import { labeled, logWords, resultLines } from '../release/outcome.ts';
import { auditFlags, reasonFlags, serverWord } from '../release/output.ts';

/**
 * Plans a cleanup, and performs it with `--execute`.
 * @throws {UsageError} a pattern instead of a name, an ambiguous name or a bad override
 * @throws {GuardRefused} the service does not support `clean`, or the confirmation does not match
 * @throws {LockChanged} the entries are gone or have changed; nothing was removed
 */
export async function runClean(word: string, given: ActOptions, io: Io): Promise<ExitCode> {
  refusePattern(word);
  const { name, options } = await namedLock(word, { ...given, account: 'release' }, io);
  const requested = requestedAction(name, options, io);
  return withTarget(options, io, async (backend, chosen) => {
    await refuseTwoLocks(backend, name, options, io);
    const request = { ...noRelease, ...requested, ...(await contextRules(chosen, options, io)) };
    const log = await openAuditLog(options, io);
    const plan = await ticking(
      progressOn(io),
      (elapsedMs) => `reading the expired entries: ${formatDuration(elapsedMs)}…`,
      () => planClean(backend, request, log, io.signal),
    );
    if (options.execute !== true || plan.refusedBy.length > 0) {
      if (options.output === 'json') await io.out(`${toJsonText(planJson(plan))}\n`);
      else await showPlan(plan, options, io);
      return plan.refusedBy.length > 0 ? exitCodes.refused : exitCodes.ok;
    }
    return execute(backend, plan, log, options, io);
  });
}

/** Disables the options that apply only to `release`. */
const noRelease = {
  holdMs: undefined,
  holdOwner: stringToText(''),
  endSession: false,
  fenceFloor: undefined,
  notify: undefined,
  observe: 'off',
  soonMs: 0,
} as const;

async function execute(
  backend: Backend,
  plan: CleanPlan,
  log: AuditLog,
  options: ActOptions,
  io: Io,
): Promise<ExitCode> {
  if (mustType(plan.request, options, io)) {
    if (options.output !== 'json') await showPlan(plan, options, io);
    await typeName(
      plan.detail.ref.name,
      { act: 'clean', undone: 'nothing was removed' },
      options,
      io,
    );
  }
  const how = { operator: operator(), timeoutMs: options.timeout };
  const count = plan.leftovers.removes.length;
  const report = await ticking(
    progressOn(io),
    (elapsedMs) => `removing ${count} and verifying: ${formatDuration(elapsedMs)}…`,
    () => executeClean(backend, plan, log, how, io.signal),
  );
  if (options.output === 'json') {
    const { result, seen, log: place } = report;
    const outcome = cleanWord(result);
    const executed = place.kind !== 'not-begun';
    const document = { ...planJson(plan), executed, outcome, result, seen, log: place };
    await io.tell(`${toJsonText(document)}\n`);
  } else {
    await io.tell(
      asLines(outcomeLines(plan, report).flatMap((line) => hang(line, 11, io.columns))),
    );
  }
  return report.exitCode;
}

async function showPlan(plan: CleanPlan, options: ActOptions, io: Io): Promise<void> {
  const { detail, leftovers, request } = plan;
  const lines = planLines(
    {
      lock: detail.ref.name,
      executing: request.execute,
      server: serverWord(plan),
      holders: ownerWord(detail, false),
      deletes: leftovers.removes,
      replaces: false,
      afterwards: undefined,
      wakes: leftovers.wakes,
      atomicity: cleanAtomicity,
      warnings: [],
      guards: plan.guards,
      overrides: request.overrides,
      refusedBy: plan.refusedBy,
      columns: io.columns,
      next: cleanCommand(plan.detail, options, [
        ...reasonFlags(plan),
        ...auditFlags(options),
        '--execute',
        ...(request.interactive ? [] : confirmFlag(detail.ref.name)),
      ]),
    },
    await paintFor(io),
  );
  await io.out(asLines(lines));
}

function planJson(plan: CleanPlan): object {
  const { detail, leftovers, request } = plan;
  return {
    schemaVersion,
    lock: detail.ref.name,
    target: plan.display,
    server: plan.probe.server,
    clusterId: plan.probe.clusterId,
    expect: leftovers.identity.expect,
    removes: leftovers.removes,
    wakes: leftovers.wakes,
    guards: plan.guards,
    overrides: Object.fromEntries(request.overrides),
    refusedBy: plan.refusedBy.map((guard) => guard.name),
    executed: false,
    ...(request.execute ? { outcome: 'refused' } : {}),
  };
}

function outcomeLines(plan: CleanPlan, { result, seen, log }: CleanReport): readonly string[] {
  const count = plan.leftovers.removes.length;
  const what = count === 0 ? 'nothing removed' : `${count} ${count === 1 ? 'entry' : 'entries'}`;
  const done = result.outcome === 'released' ? [what] : [];
  const lines = [[cleanWord(result), plan.detail.ref.name, ...done, ...logWords(log)].join('   ')];
  if (result.outcome === 'released') {
    const { woken } = result;
    const reported = woken.kind === 'unknown' ? woken.reason : `${woken.value} notified`;
    lines.push(labeled('waiters', reported));
  } else lines.push(...resultLines(result));
  if (seen !== undefined) lines.push(labeled('verified', seen));
  else lines.push(labeled('note', 'nothing was removed'));
  return lines;
}
