/** Implements `checklist`: reads the saved evidence, evaluates the points and prints them. */
import { existsSync } from 'node:fs';
import { judgeChecklist } from '../../../audit/checklist/judge.ts';
import { combineChecks } from '../../../audit/registry.ts';
import { parseChecklist } from '../../config/checklist-schema.ts';
import { readSavedAudits } from '../../config/saved-audit.ts';
import type { ChecklistReport } from '../../../domain/audit/checklist.ts';
import { exitCodes, systemReason, UsageError, type ExitCode } from '../../../domain/errors.ts';
import {
  checklistDocument,
  checklistJson,
  checklistTestResults,
  renderChecklist,
} from '../../../reports/audit/checklist.ts';
import { writeHtml } from '../../../reports/writers/html.ts';
import { writeJunit } from '../../../reports/writers/junit.ts';
import { writeMarkdown } from '../../../reports/writers/markdown.ts';
import type { Io } from '../../io.ts';
import { paintFor } from '../../output.ts';
import { readText, writtenByHand } from '../../../platform/files/bounded-text.ts';
import { readSavedRuns } from './saved-runs.ts';
import { auditSuites } from '../../../systems/registry.ts';
import { nextSteps } from './next-steps.ts';
import { defaultAppFile } from '../test/options.ts';

export interface ChecklistOptions {
  readonly audit?: readonly string[];
  readonly runs: string;
  readonly output: string;
  readonly verbose?: true;
  readonly printCommand?: true;
}

/**
 * Evaluates the checklist in `file`.
 * @throws {UsageError} a file that cannot be read @throws {InputFileError} a checklist with errors
 */
export async function checklist(
  file: string,
  options: ChecklistOptions,
  io: Io,
): Promise<ExitCode> {
  const nowMs = Date.now();
  const suites = await auditSuites();
  const given = parseChecklist(await readChecklist(file), file, combineChecks(suites), nowMs);
  const audits = (await Promise.all((options.audit ?? []).map(readSavedAudits))).flat();
  const saved = readSavedRuns(options.runs);
  const result = judgeChecklist(given, {
    ...saved,
    audits,
    nowMs,
    hasAppFile: existsSync(defaultAppFile),
  });
  const next = nextSteps(result, given, suites, options);
  if (options.printCommand === true) {
    if (next !== undefined) await io.out(`${next.collect}\n`);
    return exitCodes.ok;
  }
  const report = { ...result, ...(next && { next }) };
  await io.out(`${(await rendered(report, options, io)).trimEnd()}\n`);
  return {
    passed: exitCodes.ok,
    failed: exitCodes.violated,
    unanswered: exitCodes.inconclusive,
  }[report.verdict];
}

async function readChecklist(file: string): Promise<string> {
  try {
    return await readText(file, writtenByHand);
  } catch (cause) {
    throw new UsageError(`cannot read the checklist "${file}": ${systemReason(cause)}`, {
      code: 'checklist-file',
      hint: 'Check the path, or create a file with: fencepost checklist init',
      cause,
    });
  }
}

async function rendered(
  report: ChecklistReport,
  { output, verbose }: ChecklistOptions,
  io: Io,
): Promise<string> {
  switch (output) {
    case 'json':
      return checklistJson(report);
    case 'md':
      return writeMarkdown(checklistDocument(report));
    case 'html':
      return writeHtml(checklistDocument(report));
    case 'junit':
      return writeJunit(checklistTestResults(report));
    default:
      return renderChecklist(report, await paintFor(io), { columns: io.columns, verbose }).join(
        '\n',
      );
  }
}
