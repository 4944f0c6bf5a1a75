/** `release --undo LOG_ID`: plan, confirm, restore, report. */
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import { exitOfResult } from '../../release/act.ts';
import {
  executeUndo,
  loggedRelease,
  planUndo,
  type UndoPlan,
  type UndoReport,
} from '../../release/undo.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import { effectLines } from '../../reports/release-plan.ts';
import { briefVerdict } from '../../reports/release-verdict.ts';
import type { Io } from '../../../cli/io.ts';
import { asLines, paintFor } from '../../../cli/output.ts';
import {
  contextRules,
  mustType,
  openAuditLog,
  operator,
  typeName,
} from '../common/release-consent.ts';
import { withTarget } from '../../../cli/target-options.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { labeled, logWords, resultLines, undoCommand } from './outcome.ts';
import { reasonFlags, serverWord } from './output.ts';
import { askReason } from './reason.ts';
import { toRequest, underContext } from './request.ts';

export async function runUndo(
  place: string,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  const log = await openAuditLog(options, io);
  const logged = loggedRelease(log, place);
  const requested = toRequest(logged.lock, options, io);
  return withTarget({ ...options, account: 'release' }, io, async (backend, chosen) => {
    const request = underContext(
      requested,
      chosen,
      await contextRules(chosen, options, io),
      options,
    );
    let plan = await planUndo(backend, logged, request, log, io.signal);
    const { obstacle } = plan.restoration;
    if (obstacle !== undefined)
      return showResult(plan, { result: obstacle, log: { kind: 'not-begun' } }, options, io);
    if (!request.execute || plan.refusedBy.length > 0) {
      await io.out(
        options.output === 'json'
          ? `${toJsonText(undoJson(plan))}\n`
          : await undoText(plan, options, io),
      );
      return plan.refusedBy.length > 0 ? exitCodes.refused : exitCodes.ok;
    }
    if (mustType(request, options, io)) {
      if (options.output !== 'json') await io.out(await undoText(plan, options, io));
      const reason = request.reason ?? (await askReason(io));
      await typeName(logged.lock, { act: 'restore', undone: 'nothing was changed' }, options, io);
      plan = { ...plan, request: { ...request, reason } };
    }
    return showResult(
      plan,
      await executeUndo(backend, plan, log, operator(), io.signal),
      options,
      io,
    );
  });
}

async function undoText(plan: UndoPlan, options: ReleaseCommandOptions, io: Io): Promise<string> {
  const { logged, request, restoration, guards, refusedBy } = plan;
  const server = serverWord(plan);
  const next = [undoCommand(logged.place, request, options), ...reasonFlags(plan)].join(' ');
  const lines = [
    `Plan to undo ${logged.place} for ${logged.lock}, on ${server}.`,
    `Would ${restoration.change}.`,
    ...effectLines(restoration.effects),
    ...logged.lasting.map(({ text }) => `Not undone: ${text}.`),
    'Check: the old holder must still need the lock. If it has finished, nobody will release the lock again.',
  ];
  const shown = {
    server,
    guards,
    refusedBy,
    next,
    overrides: request.overrides,
    executing: request.execute,
    columns: io.columns,
  };
  return asLines([
    ...lines.flatMap((line) => hang(line, 2, io.columns)),
    ...briefVerdict(shown, await paintFor(io)),
  ]);
}

function undoJson({ logged, display, restoration, guards, refusedBy, request }: UndoPlan): object {
  return {
    schemaVersion,
    lock: logged.lock,
    target: display,
    undoes: logged.place,
    change: restoration.change,
    effects: restoration.effects ?? [],
    guards,
    refusedBy: refusedBy.map(({ name }) => name),
    executed: false,
    ...(request.execute && { outcome: 'refused' }),
  };
}

async function showResult(
  plan: UndoPlan,
  { result, log }: UndoReport,
  { output }: ReleaseCommandOptions,
  io: Io,
): Promise<ExitCode> {
  const { outcome } = result;
  const lines = [
    [outcome, plan.logged.lock, ...logWords(log)].join('   '),
    ...('notRestored' in result
      ? result.notRestored.map((text) => labeled('not undone', text))
      : resultLines(result)),
  ];
  const document = { ...undoJson(plan), executed: log.kind !== 'not-begun', outcome, result, log };
  await io.tell(output === 'json' ? `${toJsonText(document)}\n` : asLines(lines));
  if (outcome === 'partly-restored') return exitCodes.inconclusive;
  return outcome === 'restored' ? exitCodes.ok : exitOfResult[outcome];
}
