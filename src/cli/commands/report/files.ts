/**
 * Checks the report paths before a run and writes the reports after it. A write failure is reported
 * and does not change the verdict.
 */
import { accessSync, constants, existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pointLatest, writeRunFile, type FinishedRun } from '../../../chaos/store/run-folder.ts';
import { sealRun } from '../../../chaos/store/run-seal.ts';
import { exitCodes, systemReason, UsageError, type ExitCode } from '../../../domain/errors.ts';
import type { RunReport } from '../../../domain/run/run-report.ts';
import { renderJunit } from '../../../reports/run/junit.ts';
import { renderMarkdown } from '../../../reports/run/markdown.ts';
import type { Io } from '../../io.ts';
import type { RunOptions } from '../run/options.ts';
import { runHtml, runJson } from './output.ts';

/** @throws {UsageError} `bad-out` if a report path is not writable */
export function requirePlaces({ junit, summary }: Pick<RunOptions, 'junit' | 'summary'>): void {
  for (const [flag, file] of Object.entries({ '--junit': junit, '--summary': summary })) {
    const reason = file === undefined ? undefined : whyNotWritable(file);
    if (reason === undefined) continue;
    throw new UsageError(`cannot write "${file ?? ''}" of ${flag}: ${reason}`, {
      code: 'bad-out',
      hint: 'choose a file in an existing folder; nothing was run',
      definite: true,
    });
  }
}

function whyNotWritable(file: string): string | undefined {
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    if (found?.isDirectory() === true) return 'it is a folder';
    accessSync(found === undefined ? dirname(file) : file, constants.W_OK);
    return undefined;
  } catch (cause) {
    return systemReason(cause);
  }
}

/** Writes `run.json`. Returns the saved report and any write error. */
export function saveReport(
  folder: string,
  ran: RunReport,
): { readonly report: RunReport; readonly lost: readonly string[] } {
  let report = ran;
  const lost = whyLost(
    `the run was not saved, so \`fencepost report\` cannot show it: ${join(folder, 'run.json')}`,
    () => {
      report = sealRun(folder, ran);
      writeRunFile(folder, 'run.json', runJson(report));
    },
  );
  return { report, lost };
}

/** Writes the other report formats. Returns the write errors. */
export function writeReports(
  run: FinishedRun,
  { junit, summary }: Pick<RunOptions, 'junit' | 'summary'>,
): readonly string[] {
  const { folder, report } = run;
  return [
    ...writeReportFile(join(folder, 'report.html'), () => runHtml(run)),
    ...writeReportFile(join(folder, 'junit.xml'), () => renderJunit(report)),
    ...writeReportFile(junit, () => renderJunit(report)),
    ...writeReportFile(summary, () => renderMarkdown(report)),
  ];
}

/** Prints the report path and any write errors, and points `latest` at the run. */
export function printFiles(folder: string, unwritten: readonly string[], io: Io): void {
  const page = join(folder, 'report.html');
  if (existsSync(page)) io.err(`fencepost: report in ${page}\n`);
  // The run is saved even if the link cannot be updated.
  const unnamed = whyLost('the "latest" link was not updated', () => {
    pointLatest(folder);
  });
  for (const problem of [...unwritten, ...unnamed]) io.err(`fencepost: ${problem}\n`);
}

/** @returns why the file could not be written */
export function writeReportFile(file: string | undefined, text: () => string): readonly string[] {
  if (file === undefined) return [];
  return whyLost(`${file} could not be written`, () => {
    writeFileSync(file, text());
  });
}

function whyLost(what: string, act: () => void): readonly string[] {
  try {
    act();
    return [];
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return [`${what}: ${systemReason(error)}`];
  }
}

/**
 * Converts the report's stored number to an exit code. A pass whose evidence could not be saved is
 * inconclusive.
 */
export function runExitWith(
  { exitCode }: Pick<RunReport, 'exitCode'>,
  unwritten: readonly string[],
): ExitCode {
  const code = Object.values(exitCodes).find((one) => one === exitCode) ?? exitCodes.bug;
  return code === exitCodes.ok && unwritten.length > 0 ? exitCodes.inconclusive : code;
}
