/** Writes the parts that reports share for a terminal. Each command arranges them itself. */
import { printable } from '../../platform/terminal/escape.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { ColumnLayout, type Column } from '../../platform/terminal/table.ts';
import type { TextSpan, Table } from '../model.ts';

/** Text may quote servers, workers and libraries, so escape it and join its lines. */
export function oneLine(text: string): string {
  return printable(text).replaceAll('\n', ' ');
}

/** The heads and then the rows, indented and aligned. */
export function tableLines(table: Table<TextSpan> | undefined, paint: Paint): readonly string[] {
  if (table === undefined) return [];
  const columns = table.heads.map((head, at): Column<readonly TextSpan[]> => ({
    title: oneLine(head),
    cell: (row) => oneLine(row[at]?.text ?? ''),
    paint: (text, row) => {
      const { tone } = row[at] ?? {};
      // Padding inside a color would survive the trimming of the line.
      return tone === undefined ? text : text.replace(/.*\S/, (words) => paint[tone](words));
    },
  }));
  return new ColumnLayout(columns, table.rows).draw(table.rows).map((line) => `  ${line}`);
}
