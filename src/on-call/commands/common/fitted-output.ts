/** Writes tables and their notes within the width of the terminal. Piped output is not changed. */
import { asLines } from '../../../cli/output.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import { foldedTable } from '../../reports/fitted-table.ts';
import type { Io } from '../../../cli/io.ts';
import { writeRows, type ListedRows, type RowOptions } from './listed-rows.ts';

/** Writes to stderr. An indented line is a command, and stays on one line so that it can be copied. */
export function writeNotes(lines: readonly string[], io: Io): void {
  io.err(asLines(noteRows(lines, io)));
}

export function noteRows(
  lines: readonly string[],
  io: Pick<Io, 'errIsTerminal' | 'columns'>,
): readonly string[] {
  const width = io.errIsTerminal ? io.columns : undefined;
  return lines.flatMap((line) => (line.startsWith('  ') ? line : hang(line, 0, width, toWords)));
}

/** A hint that ends with an option and its value keeps them on one line. */
function toWords(line: string): readonly string[] {
  const [text = '', option] = line.split(/ (?=--[a-z-]+ (?:'.*'|\S+)$)/);
  return [...text.split(' '), ...(option === undefined ? [] : [line.slice(text.length + 1)])];
}

/** Like `writeRows`, but columns that do not fit are printed under each row. */
export function writeFoldedRows<Row>(
  listed: ListedRows<Row>,
  options: RowOptions,
  io: Io,
): Promise<void> {
  if (options.output !== 'table' || io.columns === undefined) return writeRows(listed, options, io);
  const lines = foldedTable(listed.columns, listed.rows, io.columns).slice(options.headers ? 0 : 1);
  return io.out(asLines(lines));
}
