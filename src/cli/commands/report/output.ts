/** Renders a run in the requested format, for both `run` and `report`. */
import { pictureOfExecution } from '../../../chaos/store/run-pictures.ts';
import type { FinishedRun } from '../../../chaos/store/run-folder.ts';
import { runReportShape } from '../../../chaos/store/run-report-schema.ts';
import type { RunReport } from '../../../domain/run/run-report.ts';
import { toJsonText } from '../../../platform/terminal/json.ts';
import { renderJunit } from '../../../reports/run/junit.ts';
import { renderHtml } from '../../../reports/run/document.ts';
import { renderMarkdown } from '../../../reports/run/markdown.ts';
import { renderRun } from '../../../reports/run/terminal.ts';
import type { Io } from '../../io.ts';
import { paintFor, type RunFormat } from '../../output.ts';

export async function printRun(run: FinishedRun, format: RunFormat, io: Io): Promise<void> {
  const { report } = run;
  switch (format) {
    case 'table':
    case 'text':
      return io.out(`${renderRun(report, await paintFor(io), io.columns).join('\n')}\n`);
    case 'json':
      return io.out(runJson(report));
    case 'junit':
      return io.out(renderJunit(report));
    case 'md':
      return io.out(renderMarkdown(report));
    case 'html':
      return io.out(runHtml(run));
  }
}

/** Returns `run.json` with keys in schema order, so that a reloaded run prints the same bytes. */
export function runJson(report: RunReport): string {
  return `${toJsonText(runReportShape.safeParse(report).data ?? report)}\n`;
}

/** One page, with the timelines of the histories in the run's folder. */
export function runHtml({ folder, report }: FinishedRun): string {
  return renderHtml(report, (execution) => pictureOfExecution(folder, execution));
}
