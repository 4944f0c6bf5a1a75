/** Prints rows as names, one JSON document, JSON lines or a table. */
import { schemaVersion, toJsonLine, toJsonText } from '../../../base/platform/terminal/json.ts';
import { ColumnLayout, type Column } from '../../../base/platform/terminal/table.ts';
import type { Io } from '../../../cli/io.ts';
import { lineWriter } from '../../../cli/output.ts';

export interface ListedRows<Row> {
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  json(row: Row): object;
  /** For `-o name`. */
  name?(row: Row): string;
  /** The key of the rows in the `-o json` document. */
  readonly key: string;
  /** Other fields of that document. */
  readonly document?: object;
  /** Extra fields for each `-o jsonl` line. */
  readonly line?: object;
}

export interface RowOptions {
  readonly output: string;
  readonly headers: boolean;
}

/** Writes the rows to stdout. An empty list prints no table, but does print a JSON document. */
export async function writeRows<Row>(
  listed: ListedRows<Row>,
  options: RowOptions,
  io: Io,
): Promise<void> {
  const writer = lineWriter(io);
  for (const line of linesOf(listed, options, io)) await writer.line(line);
  await writer.end();
}

function* linesOf<Row>(
  listed: ListedRows<Row>,
  { output, headers }: RowOptions,
  io: Io,
): Iterable<string> {
  const { rows } = listed;
  const json = (row: Row): object => listed.json(row);
  if (output === 'json') {
    yield toJsonText({ schemaVersion, ...listed.document, [listed.key]: rows.map(json) });
  } else if (output === 'jsonl') {
    for (const row of rows) yield toJsonLine({ schemaVersion, ...listed.line, ...json(row) });
  } else if (output === 'name' && listed.name !== undefined) {
    for (const row of rows) yield listed.name(row);
  } else if (rows.length > 0) {
    const layout = new ColumnLayout(listed.columns, rows, io.columns);
    if (layout.dropped.length > 0) {
      io.err(`no room for ${layout.dropped.join(', ')}: widen the terminal, or use -o json\n`);
    }
    yield* layout.draw(rows).slice(headers ? 0 : 1);
  }
}
