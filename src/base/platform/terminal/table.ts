/**
 * Fits columns to the terminal. cli-table3 draws whole tables. It cannot stream, and its time grows
 * with the square of the rows, so unbounded tables are streamed row by row.
 */
import { shortened } from '../../domain/text.ts';
import { lazyPackage } from '../lazy-package.ts';
import { directionEnd, displayWidth, fitCells, fitMiddle, padCells } from './width.ts';

export interface Column<Row> {
  readonly title: string;
  cell(row: Row): string;
  /** Colors a cell, which may have been truncated or padded. */
  paint?(text: string, row: Row): string;
  /** Allows truncation on a narrow terminal, down to this many cells. */
  readonly shrinkTo?: number;
  /** Columns of a lower rank are truncated first. Default: 0. */
  readonly cutRank?: number;
  /** Where or how to truncate. Default: at the end. */
  readonly cut?: 'middle' | ((text: string, cells: number) => string);
  /** Replaces `cut`, if the result depends on the other cells of the first page. */
  readonly cutter?: (page: readonly string[], cells: number) => (text: string) => string;
  /** Allows hiding the column if the minimum widths do not fit. The lowest rank goes first. */
  readonly dropRank?: number;
  /** Hidden if no row has a value in it, even if there is room. */
  readonly isOptional?: boolean;
}

const gap = '  ';

/** Maximum column width without truncation. A longer cell misaligns only its own row. */
const widestPadded = 120;

/** Applies to piped output too. */
const maxCellChars = 2000;

/** A longer table is streamed. */
const maxDrawnRows = 200;

/** The first page sets the widths. A longer cell on a later page affects only its own row. */
export class ColumnLayout<Row> {
  #columns: readonly Column<Row>[];
  #dropped: readonly string[] = [];
  readonly #fitTo: number | undefined;
  #widths: number[];
  readonly #cuts: readonly ((text: string) => string)[];

  /** `fitTo` is the terminal width. Undefined disables truncation. */
  constructor(columns: readonly Column<Row>[], firstPage: readonly Row[], fitTo?: number) {
    this.#columns = columns.map((column) => ({
      ...column,
      cell: (row) => shortened(column.cell(row), maxCellChars),
    }));
    this.#fitTo = fitTo;
    this.#widths = columns.map(({ title }) => displayWidth(title));
    this.#drop(firstPage);
    this.#widenFor(firstPage);
    this.#cuts = this.#columns.map((column, at) => {
      if (!this.#mayCut(at)) return (text) => text;
      const fit = column.cut === 'middle' ? fitMiddle : (column.cut ?? fitCells);
      const page = firstPage.map((row) => column.cell(row));
      return column.cutter?.(page, this.#width(at)) ?? ((text) => fit(text, this.#width(at)));
    });
  }

  /** Titles of the hidden columns. */
  get dropped(): readonly string[] {
    return this.#dropped;
  }

  #widenFor(page: readonly Row[]): void {
    const widest = this.#fitTo === undefined ? widestPadded : Infinity;
    this.#widths = this.#columns.map((column, at) =>
      page.reduce(
        (width, row) => Math.max(width, Math.min(displayWidth(column.cell(row)), widest)),
        this.#width(at),
      ),
    );
    if (this.#fitTo !== undefined) this.#shrink(this.#fitTo);
  }

  /** The heading, and then one line for each row. */
  draw(rows: readonly Row[]): readonly string[] {
    if (rows.length > maxDrawnRows) return [this.heading(), ...rows.map((row) => this.line(row))];
    const cellsOf = (row: Row): readonly string[] =>
      this.#columns.map((column, at) => {
        const text = this.#cuts[at]?.(column.cell(row)) ?? '';
        return text === '' ? text : (column.paint?.(text, row) ?? text);
      });
    const cells = [this.#columns.map(({ title }) => title), ...rows.map(cellsOf)];
    // cli-table3 gives the mark a width, so every row needs it.
    const mark = this.#fitTo === undefined ? '' : directionEnd(cells.join());
    return renderTable(cells, mark + gap);
  }

  heading(): string {
    return this.#join(this.#columns.map((column, at) => padCells(column.title, this.#width(at))));
  }

  line(row: Row): string {
    return this.#join(
      this.#columns.map((column, at) => {
        const width = this.#width(at);
        const text = column.cell(row);
        const cell = padCells(this.#cuts[at]?.(text) ?? text, width);
        const painted = column.paint === undefined ? cell : column.paint(cell, row);
        return this.#fitTo === undefined ? painted : painted + directionEnd(text);
      }),
    );
  }

  /** Hides columns, lowest rank first, until the minimum widths fit. */
  #drop(page: readonly Row[]): void {
    if (this.#fitTo === undefined) return;
    const needed = new Map(
      this.#columns.map((column) => [column, gap.length + minWidth(column, page)]),
    );
    let excess =
      [...needed.values()].reduce((sum, cells) => sum + cells, -gap.length) - this.#fitTo;
    const droppable = this.#columns
      .filter(({ dropRank }) => dropRank !== undefined)
      .sort((a, b) => (a.dropRank ?? 0) - (b.dropRank ?? 0));
    const gone = new Set<Column<Row>>();
    for (const column of droppable) {
      if (excess <= 0) break;
      excess -= needed.get(column) ?? 0;
      gone.add(column);
    }
    this.#dropped = this.#columns.filter((one) => gone.has(one)).map(({ title }) => title);
    this.#columns = this.#columns.filter((one) => !gone.has(one));
    this.#widths = this.#columns.map(({ title }) => displayWidth(title));
  }

  #mayCut(at: number): boolean {
    return this.#fitTo !== undefined && this.#columns[at]?.shrinkTo !== undefined;
  }

  #width(at: number): number {
    return this.#widths[at] ?? 0;
  }

  #join(cells: readonly string[]): string {
    return cells.join(gap).trimEnd();
  }

  /** Narrows the widest column of the lowest rank, one cell at a time, until the line fits. */
  #shrink(fitTo: number): void {
    const gaps = gap.length * (this.#columns.length - 1);
    let excess = this.#widths.reduce((sum, width) => sum + width, gaps) - fitTo;
    while (excess > 0) {
      const giving = this.#nextToGive();
      if (giving === undefined) return;
      this.#widths[giving] = this.#width(giving) - 1;
      excess -= 1;
    }
  }

  #nextToGive(): number | undefined {
    let best: number | undefined;
    for (const [at, column] of this.#columns.entries()) {
      if (column.shrinkTo === undefined || this.#width(at) <= floorOf(column)) continue;
      if (best === undefined || this.#givesBefore(at, best)) best = at;
    }
    return best;
  }

  #givesBefore(at: number, other: number): boolean {
    const rank = (one: number): number => this.#columns[one]?.cutRank ?? 0;
    const ranks = rank(at) - rank(other);
    return ranks === 0 ? this.#width(at) > this.#width(other) : ranks < 0;
  }
}

function minWidth<Row>(column: Column<Row>, page: readonly Row[]): number {
  const widest = page.reduce(
    (width, row) => Math.max(width, displayWidth(column.cell(row))),
    displayWidth(column.title),
  );
  return column.shrinkTo === undefined ? widest : Math.min(widest, floorOf(column));
}

/** A column is never narrower than its title, so that the headings stay aligned. */
function floorOf<Row>({ shrinkTo = 0, title }: Column<Row>): number {
  return Math.max(shrinkTo, displayWidth(title));
}

const border = [
  ['top', 'top-mid', 'top-left', 'top-right', 'bottom', 'bottom-mid', 'bottom-left'],
  ['bottom-right', 'left', 'left-mid', 'mid', 'mid-mid', 'right', 'right-mid'],
].flat();

const cliTable = lazyPackage('cli-table3');

/** A whole table without borders, its rows given at once. */
export function renderTable(
  rows: readonly (readonly string[])[],
  separator = gap,
): readonly string[] {
  if (rows.length === 0) return [];
  const table = new (cliTable())({
    chars: { ...Object.fromEntries(border.map((place) => [place, ''])), middle: separator },
    style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] },
  });
  for (const row of rows) table.push([...row]);
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd());
}
