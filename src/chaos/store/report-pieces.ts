/** Serializes a run one cell at a time. Long work has thousands of cells, and its text has tens of megabytes. */
import { randomUUID } from 'node:crypto';
import type { RunReport } from '../model/run-report.ts';

/**
 * Yields the parts of `toJson(report)`.
 * @param toJson may indent its text
 */
export function* reportPieces(
  report: RunReport,
  toJson: (value: unknown) => string,
): Generator<string> {
  if (report.cells.length === 0) {
    yield toJson(report);
    return;
  }
  const placeholder = randomUUID();
  const [head = '', tail = ''] = toJson({ ...report, cells: [placeholder] }).split(
    toJson(placeholder),
  );
  const lineStart = head.slice(head.trimEnd().length);
  yield head;
  for (const [index, cell] of report.cells.entries()) {
    if (index > 0) yield `,${lineStart}`;
    yield toJson(cell).replaceAll('\n', lineStart);
  }
  yield tail;
}
