/** The work of `checklist`: gathers what was kept, has the points judged, and prints them. */
import { judgeChecklist } from '../../../audit/checklist/judge.ts';
import { combineChecks } from '../../../audit/registry.ts';
import { parseChecklist } from '../../config/checklist-schema.ts';
import { readSavedAudits } from '../../config/saved-audit.ts';
import type { ChecklistReport } from '../../../domain/audit/checklist.ts';
import { exitCodes, systemReason, UsageError, type ExitCode } from '../../../domain/errors.ts';
import {
  checklistHtml,
  checklistJson,
  checklistJunit,
  checklistMarkdown,
  renderChecklist,
} from '../../../reports/audit/checklist.ts';
import type { Io } from '../../io.ts';
import { paintFor } from '../../output.ts';
import { readText, writtenByHand } from '../../../platform/files/bounded-text.ts';
import { readSavedRuns } from './saved-runs.ts';
import { auditSuites } from '../../../systems/registry.ts';

export interface ChecklistOptions {
  readonly audit?: readonly string[];
  readonly runs: string;
  readonly output: string;
}

/**
 * Judges the checklist in `file`.
 * @throws {UsageError} a file that cannot be read @throws {InputFileError} a checklist with errors
 */
export async function checklist(
  file: string,
  options: ChecklistOptions,
  io: Io,
): Promise<ExitCode> {
  const nowMs = Date.now();
  const allChecks = combineChecks(await auditSuites());
  const given = parseChecklist(await readChecklist(file), file, allChecks, nowMs);
  const audits = (await Promise.all((options.audit ?? []).map(readSavedAudits))).flat();
  const runs = readSavedRuns(options.runs);
  const report = judgeChecklist(given, { audits, runs, nowMs });
  await io.out(`${(await rendered(report, options.output, io)).trimEnd()}\n`);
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
      hint: 'write one by `fencepost checklist init`, or name another file',
      cause,
      definite: true,
    });
  }
}

async function rendered(report: ChecklistReport, output: string, io: Io): Promise<string> {
  switch (output) {
    case 'json':
      return checklistJson(report);
    case 'md':
      return checklistMarkdown(report);
    case 'html':
      return checklistHtml(report);
    case 'junit':
      return checklistJunit(report);
    default:
      return renderChecklist(report, await paintFor(io), io.columns).join('\n');
  }
}
