/** Prints a saved run or test. */
import { readMergedRun, reportOf } from '../../../chaos/shards/saved.ts';
import type { ExitCode } from '../../../domain/errors.ts';
import type { Io } from '../../io.ts';
import { printReport, type ReportFormat } from '../../runs/report-output.ts';
import { runForms } from '../run/report.ts';
import { testForms } from '../test/report.ts';
import { storedExitCode } from './files.ts';

export interface ReportOptions {
  readonly out: string;
  readonly verbose?: true;
  readonly output: ReportFormat;
}

/** Returns the exit code of merged shards, and undefined for a run without shards. */
export async function printSavedRun(
  runs: readonly string[],
  options: ReportOptions,
  io: Io,
): Promise<ExitCode | undefined> {
  const found = readMergedRun(runs, options.out);
  const forms = 'folder' in found ? runForms(found) : testForms(found);
  await printReport(forms, options.output, io, options.verbose);
  const report = reportOf(found);
  return report.merged === undefined ? undefined : storedExitCode(report);
}
