/** Prints a saved run or test. */
import { readMergedRun, reportOf } from '../../../chaos/shards/saved.ts';
import type { ExitCode } from '../../../base/domain/errors.ts';
import type { Io } from '../../../cli/io.ts';
import { printReport, type ReportFormat } from '../../../cli/runs/report-output.ts';
import { runForms } from '../../../scenario-run/commands/run/report.ts';
import { testForms } from '../../../app-test/commands/test/report.ts';
import { storedExitCode } from '../../../cli/runs/report-files.ts';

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
