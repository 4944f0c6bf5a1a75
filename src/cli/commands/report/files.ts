/**
 * Checks the report paths before a run and writes the reports after it. A write failure is reported
 * and does not change the verdict.
 */
import { accessSync, constants, existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { noteOwnFile } from '../../../chaos/store/own-files.ts';
import { saveOutputs } from '../../../chaos/store/program-outputs.ts';
import {
  pointLatest,
  writeRunFile,
  writeRunReport,
  type StoredRun,
} from '../../../chaos/store/run-folder.ts';
import { sealRun } from '../../../chaos/store/run-seal.ts';
import { exitCodes, systemReason, UsageError, type ExitCode } from '../../../domain/errors.ts';
import type { AppReport } from '../../../domain/run/app-report.ts';
import type { RunReport } from '../../../domain/run/run-report.ts';
import { hasLocation } from '../../../reports/app/sarif.ts';
import type { Io } from '../../io.ts';
import type { RunOptions } from '../run/options.ts';
import { printReport, reportText, type FileFormat } from './output.ts';

/** @throws {UsageError} `bad-out` if a report path is not writable */
export function requirePlaces({ junit, summary }: Pick<RunOptions, 'junit' | 'summary'>): void {
  for (const [flag, file] of Object.entries({ '--junit': junit, '--summary': summary })) {
    const reason = file === undefined ? undefined : whyNotWritable(file);
    if (reason === undefined) continue;
    throw new UsageError(`cannot write "${file ?? ''}" of ${flag}: ${reason}`, {
      code: 'bad-out',
      hint: 'choose a file in an existing folder; nothing was run',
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

/**
 * Saves a finished run or test in its folder, writes the other formats, prints the report, and
 * points `latest` at the folder. A pass whose evidence could not be saved is inconclusive.
 */
export async function publishReport(
  report: RunReport | AppReport,
  folder: string,
  {
    junit,
    summary,
    output,
    verbose,
  }: Pick<RunOptions, 'junit' | 'summary' | 'output'> & { readonly verbose?: true },
  io: Io,
): Promise<ExitCode> {
  const { run, lost } = saveReport(report, folder);
  const write = (file: string | undefined, format: FileFormat): readonly string[] =>
    file === undefined
      ? []
      : whyLost(`${file} could not be written`, () => {
          writeFileSync(file, reportText(run, format));
          noteOwnFile(file);
        });
  const sarif =
    !('cells' in report) && hasLocation(report) ? join(folder, 'report.sarif') : undefined;
  const sources = 'cells' in report ? Object.values(report.sources ?? {}) : [report.origin?.source];
  const unwritten = [
    ...whyLost('the list of the files that the program wrote could not be saved', () => {
      for (const source of sources) if (source) saveOutputs(source, folder);
    }),
    ...lost,
    ...write(join(folder, 'report.html'), 'html'),
    ...write(join(folder, 'junit.xml'), 'junit'),
    ...write(sarif, 'sarif'),
    ...write(junit, 'junit'),
    ...write(summary, 'md'),
  ];
  await printReport(run, output, io, verbose);
  printFiles(folder, unwritten, io);
  const code = storedExitCode(report);
  return code === exitCodes.ok && unwritten.length > 0 ? exitCodes.inconclusive : code;
}

/** Writes `run.json`. Returns the saved run and any write error. */
function saveReport(
  report: RunReport | AppReport,
  folder: string,
): { readonly run: StoredRun; readonly lost: readonly string[] } {
  let run: StoredRun = 'cells' in report ? { folder, report } : report;
  const lost = whyLost(
    `the run was not saved, so \`fencepost report\` cannot show it: ${join(folder, 'run.json')}`,
    () => {
      if ('cells' in report) {
        run = { folder, report: sealRun(folder, report) };
        writeRunReport(folder, run.report);
      } else writeRunFile(folder, 'run.json', reportText(run, 'json'));
    },
  );
  return { run, lost };
}

function printFiles(folder: string, unwritten: readonly string[], io: Io): void {
  const page = join(folder, 'report.html');
  if (existsSync(page)) io.err(`fencepost: report in ${page}\n`);
  // The run is saved even if the link cannot be updated.
  const notUpdated = 'the "latest" link was not updated';
  const unnamed = whyLost(notUpdated, () => {
    if (pointLatest(folder)) return;
    const latest = join(dirname(folder), 'latest');
    io.err(`fencepost: ${notUpdated}: fencepost did not create ${latest}\n`);
  });
  for (const problem of [...unwritten, ...unnamed]) io.err(`fencepost: ${problem}\n`);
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

export function storedExitCode({ exitCode }: Pick<RunReport, 'exitCode'>): ExitCode {
  return Object.values(exitCodes).find((one) => one === exitCode) ?? exitCodes.bug;
}
