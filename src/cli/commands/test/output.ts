/** Prints and stores an application report. `test` and `report` print the same bytes. */
import { join } from 'node:path';
import { sealAppReport } from '../../../chaos/store/stored-app-report.ts';
import type { AppReport } from '../../../domain/run/app-report.ts';
import { renderAppHtml } from '../../../reports/app/document.ts';
import { renderAppJunit } from '../../../reports/app/junit.ts';
import { renderAppMarkdown } from '../../../reports/app/markdown.ts';
import { renderAppTerminal } from '../../../reports/app/terminal.ts';
import { toJsonText } from '../../../platform/terminal/json.ts';
import type { Io } from '../../io.ts';
import { paintFor, type RunFormat } from '../../output.ts';
import { writeReportFile } from '../report/files.ts';
import type { TestOptions } from './options.ts';

const renderers = {
  json: (report: AppReport): string => `${toJsonText(sealAppReport(report))}\n`,
  junit: renderAppJunit,
  md: renderAppMarkdown,
  html: renderAppHtml,
};

export async function printAppReport(report: AppReport, format: RunFormat, io: Io): Promise<void> {
  const forTerminal = format === 'table' || format === 'text';
  await io.out(
    forTerminal
      ? renderAppTerminal(report, await paintFor(io), io.columns)
      : renderers[format](report),
  );
}

/** @returns the write errors */
export function writeAppReports(
  report: AppReport,
  folder: string,
  { junit, summary }: TestOptions,
): readonly string[] {
  const files = [
    [join(folder, 'run.json'), renderers.json],
    [join(folder, 'report.html'), renderers.html],
    [join(folder, 'junit.xml'), renderers.junit],
    [junit, renderers.junit],
    [summary, renderers.md],
  ] as const;
  return files.flatMap(([file, render]) => writeReportFile(file, () => render(report)));
}
