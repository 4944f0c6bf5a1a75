/** Implements `checklist`: reads the saved evidence, evaluates the points and prints them. */
import { noteOwnFile } from '../../../chaos/store/own-files.ts';
import { judgeChecklist } from '../../checklist/judge.ts';
import { combineChecks } from '../../audit/registry.ts';
import { parseChecklist } from '../../file/checklist-schema.ts';
import type { Checklist, ChecklistReport } from '../../model/checklist.ts';
import type { CheckDescription } from '../../../locks/model/audit/audit-report.ts';
import { pointIds } from '../../../locks/model/audit/point-ids.ts';
import { exitCodes, systemReason, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { checklistJson, checklistTestResults, renderChecklist } from '../../reports/checklist.ts';
import { readIfPresent } from '../../../base/platform/files/read-file.ts';
import { usage } from '../../../cli/runs/lab-options.ts';
import { pageStart, writeHtml } from '../../../base/reports/writers/html.ts';
import { writeJunit } from '../../../base/reports/writers/junit.ts';
import { writeMarkdown } from '../../../base/reports/writers/markdown.ts';
import type { Io } from '../../../cli/io.ts';
import { paintFor } from '../../../cli/output.ts';
import { readText, maxYamlBytes } from '../../../base/platform/files/bounded-text.ts';
import { readEvidence, saveInRuns, violationPictures } from './saved-runs.ts';
import { auditSuites } from '../../../systems/registry.ts';
import { loadWaivers } from '../../file/audit-files.ts';
import { dirname, join } from 'node:path';
import { folderFiles, withFilesBeside } from './folder.ts';
import type { ChecklistOptions } from './options.ts';
import { withServices, type SavedEvidence } from '../../checklist/evidence.ts';
import { commitText } from '../../../chaos/store/tested-source.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { checklistDocument } from '../../reports/checklist-page.ts';
import { remedyFor } from './remedy.ts';

const unfinished = 'No decision: the last collection of evidence has not finished';

/**
 * Evaluates the checklist in `file`.
 * @throws {UsageError} a file that cannot be read @throws {InputFileError} a checklist with errors
 */
export async function checklist(
  file: string,
  options: ChecklistOptions,
  io: Io,
): Promise<ExitCode> {
  const page = join(options.runs, 'checklist.html');
  if (options.collect === true) clearPage(page, io);
  const suites = await auditSuites();
  const checks = combineChecks(suites);
  const given = await readChecklist(file, checks);
  const inputs = withFilesBeside(file, options, io.env);
  const waivers = await loadWaivers(inputs.waivers, io.env, checks);
  const { files, examples } = folderFiles(file);
  const read = async (): Promise<SavedEvidence> => ({
    ...(await readEvidence(options.runs, options.audit ?? [], files, given.code)),
    ...(options.testsOnly && { audits: [] }),
    examples,
    waivers,
    usualPointOf: (check) =>
      pointIds.find((id) => suites.some((one) => one.checklist[id]?.includes(check))),
  });
  const failure =
    options.collect && (await (await import('./collect.ts')).collect(given, read, inputs, io));
  if (failure === exitCodes.interrupted) return failure;
  const evidence = { ...(await read()), collectFailure: failure };
  let result = judgeChecklist(given, evidence, options.testsOnly);
  if (failure === undefined && mayAsk(result, options, io)) {
    await (await import('./questions.ts')).askOpenQuestions(result, io);
    result = judgeChecklist(await readChecklist(file, checks), evidence, options.testsOnly);
  }
  const judged = { checklist: given, evidence: withServices(given, evidence) };
  const remedy = await remedyFor(result, judged, options, io);
  const report = {
    ...result,
    remedy,
    waiversFile: inputs.waivers,
    commit: commitText(dirname(file)),
  };
  await io.out(`${(await rendered(report, options, io)).trimEnd()}\n`);
  if (options.collect === true) {
    saveInRuns(
      page,
      writeHtml(checklistDocument(report, '.', violationPictures(options.runs))),
      io,
    );
    io.err(`fencepost: checklist in ${printable(page)}\n`);
  }
  if (failure === exitCodes.undo) return failure;
  return {
    passed: exitCodes.ok,
    failed: exitCodes.violated,
    unanswered: failure ?? exitCodes.inconclusive,
  }[report.testsVerdict ?? report.verdict];
}

function mayAsk({ verdict }: ChecklistReport, options: ChecklistOptions, io: Io): boolean {
  const isAttended = io.inIsTerminal && io.errIsTerminal && options.output === 'table';
  const isUseful =
    options.testsOnly !== true && (verdict !== 'failed' || options.keepGoing === true);
  return options.collect === true && isAttended && isUseful;
}

async function readChecklist(
  file: string,
  checks: readonly CheckDescription[],
): Promise<Checklist> {
  const text = await readText(file, maxYamlBytes).catch((cause: unknown) => {
    throw new UsageError(`cannot read the checklist "${file}": ${systemReason(cause)}`, {
      code: 'checklist-file',
      hint: 'Check the path, or create a file with: fencepost checklist init',
      cause,
    });
  });
  const parsed = parseChecklist(text, file, checks, Date.now());
  noteOwnFile(file);
  return parsed;
}

async function rendered(
  report: ChecklistReport,
  { output, verbose, runs }: ChecklistOptions,
  io: Io,
): Promise<string> {
  switch (output) {
    case 'json':
      return checklistJson(report);
    case 'md':
      return writeMarkdown(checklistDocument(report));
    case 'html':
      return writeHtml(checklistDocument(report, runs, violationPictures(runs)));
    case 'junit':
      return writeJunit(checklistTestResults(report));
    default:
      return renderChecklist(report, await paintFor(io), { columns: io.columns, verbose }).join(
        '\n',
      );
  }
}

/** An error must not leave an earlier decision in place. @throws {UsageError} `bad-out` */
function clearPage(page: string, io: Io): void {
  const earlier = readIfPresent(page);
  if (earlier === undefined) return;
  // A full disk can leave only the first characters.
  if (!pageStart.startsWith(earlier.slice(0, pageStart.length)))
    throw usage(
      'bad-out',
      `"${page}" is not a page of fencepost; nothing was run`,
      'Move that file, or choose another folder with --runs.',
    );
  saveInRuns(page, writeHtml({ title: unfinished, verdict: unfinished, blocks: [] }), io);
}
