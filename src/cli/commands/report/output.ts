/** Renders the report of a run or a test. `run`, `test` and `report` print the same bytes. */
import { pictureOfExecution } from '../../../chaos/store/run-pictures.ts';
import type { StoredRun } from '../../../chaos/store/run-folder.ts';
import { runReportShape } from '../../../chaos/store/run-report-schema.ts';
import { sealAppReport } from '../../../chaos/store/run-seal.ts';
import { UsageError } from '../../../domain/errors.ts';
import { toJsonText } from '../../../platform/terminal/json.ts';
import { appDocument } from '../../../reports/app/document.ts';
import { appTestResults } from '../../../reports/app/junit.ts';
import { appSarif } from '../../../reports/app/sarif.ts';
import { renderAppTerminal } from '../../../reports/app/terminal.ts';
import type { ReportDocument } from '../../../reports/model.ts';
import { isCoreRun } from '../../../domain/run/core.ts';
import { renderCore } from '../../../reports/run/core-terminal.ts';
import { runDocument } from '../../../reports/run/document.ts';
import { runTestResults } from '../../../reports/run/junit.ts';
import { renderRun } from '../../../reports/run/terminal.ts';
import { writeHtml } from '../../../reports/writers/html.ts';
import { writeJunit } from '../../../reports/writers/junit.ts';
import { writeMarkdown } from '../../../reports/writers/markdown.ts';
import type { Io } from '../../io.ts';
import { paintFor, type RunFormat } from '../../output.ts';

export type ReportFormat = RunFormat | 'sarif';
export type FileFormat = Exclude<ReportFormat, 'table' | 'text'>;

export async function printReport(
  run: StoredRun,
  format: ReportFormat,
  io: Io,
  verbose = false,
): Promise<void> {
  if (format !== 'table' && format !== 'text') return io.out(reportText(run, format));
  const paint = await paintFor(io);
  if (!('folder' in run)) return io.out(renderAppTerminal(run, paint, io.columns, verbose));
  const render = isCoreRun(run.report) && !verbose ? renderCore : renderRun;
  return io.out(`${render(run.report, paint, io.columns).join('\n')}\n`);
}

export function reportText(run: StoredRun, format: FileFormat): string {
  switch (format) {
    case 'json':
      return `${toJsonText(storedJson(run))}\n`;
    case 'junit':
      return writeJunit('folder' in run ? runTestResults(run.report) : appTestResults(run));
    case 'sarif':
      if (!('folder' in run)) return appSarif(run);
      throw new UsageError('-o sarif requires a run of `fencepost test`', {
        code: 'bad-option',
        hint: 'for a run of scenarios, use -o junit',
      });
    case 'md':
      return writeMarkdown(documentOf(run));
    case 'html':
      return writeHtml(documentOf(run));
  }
}

/** The keys of a run are in schema order, so that a reloaded run prints the same bytes. */
function storedJson(run: StoredRun): object {
  if (!('folder' in run)) return sealAppReport(run);
  return runReportShape.safeParse(run.report).data ?? run.report;
}

function documentOf(run: StoredRun): ReportDocument {
  if (!('folder' in run)) return appDocument(run);
  return runDocument(run.report, (execution) => pictureOfExecution(run.folder, execution));
}
