/** Fits lock tables to a terminal. Empty columns are hidden before any cell is truncated. */
import { ColumnLayout, type Column } from '../../base/platform/terminal/table.ts';
import { displayWidth, hang } from '../../base/platform/terminal/width.ts';

const placeholders: ReadonlySet<string> = new Set(['', '?', '–', 'none', '0']);
const gapCells = 2;

export function hasValue<Row>(column: Column<Row>, row: Row): boolean {
  return !placeholders.has(column.cell(row));
}

export interface FittedTable<Row> {
  readonly layout: ColumnLayout<Row>;
  /** Columns that are hidden because no row has a value in them. */
  readonly empty: readonly Column<Row>[];
}

/** Only columns with a `dropRank` can be hidden. Without a width, nothing is hidden or truncated. */
export function fitTable<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  width: number | undefined,
): FittedTable<Row> {
  const cells = (column: Column<Row>): number =>
    rows.reduce((max, row) => Math.max(max, displayWidth(column.cell(row))), column.title.length);
  const fits =
    width === undefined ||
    columns.reduce((sum, column) => sum + cells(column) + gapCells, -gapCells) <= width;
  const empty = columns.filter(
    (column) =>
      (column.isOptional === true || (!fits && column.dropRank !== undefined)) &&
      !rows.some((row) => hasValue(column, row)),
  );
  const shown = columns.filter((column) => !empty.includes(column));
  return { layout: new ColumnLayout(shown, rows, width), empty };
}

/** The header, then the rows. A column that does not fit becomes a labeled line under each row, unless it is optional. */
export function foldedTable<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  width: number | undefined,
): readonly string[] {
  if (rows.length === 0) return [];
  const { layout } = fitTable(columns, rows, width);
  const folded = columns.filter(
    ({ title, isOptional }) => isOptional !== true && layout.dropped.includes(title),
  );
  const details = (row: Row): readonly string[] =>
    folded
      .filter((column) => hasValue(column, row))
      .flatMap((column) => hang(`  ${column.title.toLowerCase()}: ${column.cell(row)}`, 4, width));
  const [heading = '', ...lines] = layout.draw(rows);
  return [heading, ...rows.flatMap((row, at) => [lines[at] ?? '', ...details(row)])];
}
