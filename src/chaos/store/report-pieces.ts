/** Serializes a run one cell at a time. Long work has thousands of cells, and its text has tens of megabytes. */
import { randomUUID } from 'node:crypto';
import type { RunReport } from '../model/run-report.ts';
import { runReportShape } from './run-report-schema.ts';

/** A schema that is compiled costs more than it saves for the few cells of most runs. */
const parseOptions = { jitless: true };

/**
 * Yields the parts of `toJson(report)`, with the keys in schema order.
 * @param toJson may indent its text
 */
export function* reportPieces(
  report: RunReport,
  toJson: (value: unknown) => string,
): Generator<string> {
  const frame = runReportShape.parse({ ...report, cells: [] }, parseOptions);
  if (report.cells.length === 0) {
    yield toJson(frame);
    return;
  }
  const placeholder = randomUUID();
  const [head = '', tail = ''] = toJson({ ...frame, cells: [placeholder] }).split(
    toJson(placeholder),
  );
  const lineStart = head.slice(head.trimEnd().length);
  yield head;
  for (const [index, cell] of report.cells.entries()) {
    if (index > 0) yield `,${lineStart}`;
    const [parsed] = runReportShape.parse({ ...frame, cells: [cell] }, parseOptions).cells;
    yield toJson(parsed).replaceAll('\n', lineStart);
  }
  yield tail;
}
