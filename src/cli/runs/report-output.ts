/** Renders the report of a run or a test, for `run`, `test` and `report`. */
import { toJsonText } from '../../base/platform/terminal/json.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import type { ReportDocument, TestResults } from '../../base/reports/model.ts';
import { writeHtml } from '../../base/reports/writers/html.ts';
import { writeJunit } from '../../base/reports/writers/junit.ts';
import { writeMarkdown } from '../../base/reports/writers/markdown.ts';
import type { Io } from '../io.ts';
import { paintFor, type RunFormat } from '../output.ts';

export type ReportFormat = RunFormat | 'sarif';
export type FileFormat = Exclude<ReportFormat, 'table'>;

/** One finished run or test, in the form that each writer takes. */
export interface ReportForms {
  readonly terminal: (paint: Paint, columns: Io['columns'], verbose: boolean) => string;
  readonly json: () => object;
  readonly testResults: () => TestResults;
  readonly document: () => ReportDocument;
  readonly sarif: () => string;
}

export async function printReport(
  forms: ReportForms,
  format: ReportFormat,
  io: Io,
  verbose = false,
): Promise<void> {
  if (format !== 'table') return io.out(reportText(forms, format));
  return io.out(forms.terminal(await paintFor(io), io.columns, verbose));
}

export function reportText(forms: ReportForms, format: FileFormat): string {
  switch (format) {
    case 'json':
      return `${toJsonText(forms.json())}\n`;
    case 'junit':
      return writeJunit(forms.testResults());
    case 'sarif':
      return forms.sarif();
    case 'md':
      return writeMarkdown(forms.document());
    case 'html':
      return writeHtml(forms.document());
  }
}
