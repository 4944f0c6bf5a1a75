/**
 * Checks the report paths before a run and writes the reports after it. A write failure is reported
 * and does not change the verdict.
 */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { noteOwnFile } from '../../chaos/store/own-files.ts';
import { saveOutputs } from '../../chaos/store/program-outputs.ts';
import { pointLatest } from '../../chaos/store/run-folder.ts';
import { exitCodes, systemReason, UsageError, type ExitCode } from '../../base/domain/errors.ts';
import type { TestedSource } from '../../base/domain/provenance.ts';
import type { Io } from '../io.ts';
import type { ChaosOptions } from './options.ts';
import { printReport, reportText, type FileFormat, type ReportForms } from './report-output.ts';
import { writePrivateFile } from '../../base/platform/files/private-file.ts';

/** A finished run or test that is not saved yet. */
export interface Publication {
  readonly folder: string;
  readonly exitCode: number;
  /** The code that it ran. */
  readonly sources: readonly TestedSource[];
  readonly hasSarif: boolean;
  /** Writes `run.json`. */
  readonly save: () => void;
  /** Call it after `save`, which seals the report. */
  readonly forms: () => ReportForms;
  /** These also quote the output of the program, which no file of a report does. */
  readonly printedForms: () => ReportForms;
}

/** @throws {UsageError} `bad-out` if a report path is not writable */
export function requirePlaces({ junit, summary }: Pick<ChaosOptions, 'junit' | 'summary'>): void {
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
  publication: Publication,
  {
    junit,
    summary,
    output,
    verbose,
  }: Pick<ChaosOptions, 'junit' | 'summary' | 'output'> & { readonly verbose?: true },
  io: Io,
): Promise<ExitCode> {
  const { folder, sources, hasSarif } = publication;
  const lost = whyLost(
    `the run was not saved, so \`fencepost report\` cannot show it: ${join(folder, 'run.json')}`,
    publication.save,
  );
  const forms = publication.forms();
  const write = (file: string | undefined, format: FileFormat): readonly string[] =>
    file === undefined
      ? []
      : whyLost(`${file} could not be written`, () => {
          writePrivateFile(file, reportText(forms, format));
          noteOwnFile(file);
        });
  const unwritten = [
    ...whyLost('the list of the files that the program wrote could not be saved', () => {
      for (const source of sources) saveOutputs(source, folder);
    }),
    ...lost,
    ...write(join(folder, 'report.html'), 'html'),
    ...write(join(folder, 'junit.xml'), 'junit'),
    ...write(hasSarif ? join(folder, 'report.sarif') : undefined, 'sarif'),
    ...write(junit, 'junit'),
    ...write(summary, 'md'),
  ];
  const isQuoting = output === 'table' || output === 'json';
  await printReport(isQuoting ? publication.printedForms() : forms, output, io, verbose);
  printFiles(folder, unwritten, io);
  const code = storedExitCode(publication);
  return code === exitCodes.ok && unwritten.length > 0 ? exitCodes.inconclusive : code;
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

export function storedExitCode({ exitCode }: Pick<Publication, 'exitCode'>): ExitCode {
  return Object.values(exitCodes).find((one) => one === exitCode) ?? exitCodes.bug;
}
