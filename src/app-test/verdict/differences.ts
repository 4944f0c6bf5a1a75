/** Shows how a trial differs from a serial run, without credentials. */
import { groupBy } from '../../base/domain/group-by.ts';
import { amount } from '../../base/domain/amount.ts';
import type { RowDifference, ValueDifference } from '../../chaos/model/violation.ts';
import { mailText } from '../../chaos/model/mail-text.ts';
import { stringToText } from '../../base/domain/text.ts';
import { isNumberCell, wordsOf } from '../record/cells.ts';
import { identityColumns, type EncodedCell, type RunResult } from '../record/result.ts';
import { keyColumn, wholeRows } from '../record/rows.ts';
import type { DifferentRow } from './comparison.ts';
import type { OrderComparison } from './serial.ts';
import { callerColumn, columnsOf, idOf, isResponse, responseName } from './tables.ts';
import { blot } from '../../base/domain/redact.ts';
import { isSecretCell, namesSecret } from '../../base/domain/secret-values.ts';
import { without } from '../../base/domain/multiset.ts';
import { isShortValue, isTrivialValue } from '../../base/domain/possible-secrets.ts';

/** Returns the text of a cell, without credentials. A saved record has only its digest. */
export type Reveal = (cell: string) => string | undefined;

type RowPair = readonly [serial: DifferentRow, concurrent: DifferentRow];

const maxValueChars = 200;
const maxExcerptChars = 60;
/** The limit for each table. */
const maxPairs = 5;
/** A terminal may cut off a longer value. */
const maxCellChars = 30;

/** Whether a table of differences holds requests, such as `POST /send`. */
export function isHttpWrite(table: string): boolean {
  return /^[A-Z]+ \//.test(table) || table === mailText;
}

/** Every SQL table has a description of its keys, which may be empty. */
export function isKey(table: DifferentRow['table']): boolean {
  return table.keys === undefined && !isResponse(table);
}

/**
 * Lists the differences: first the columns of rows that both runs have, then status and exit codes, then row
 * counts, then the rest.
 */
export function valueDifferences(
  comparison: OrderComparison,
  result: RunResult,
  reveal: Reveal,
): readonly ValueDifference[] {
  const tables = [...groupBy(comparison.rows, ({ table }) => table)].map(([table, rows]) => {
    const serial = rows.filter(({ run }) => run === 'serial');
    const concurrent = rows.filter(({ run }) => run === 'concurrent');
    const whole = wholeRows(rows, ({ row }) => row);
    const excess = 2 * whole.filter(({ run }) => run === 'concurrent').length - whole.length;
    return { table, pairs: pairsOf(serial, concurrent), excess };
  });
  const pairs = tables.flatMap((one) => one.pairs);
  const valuesOf = (rank: number): readonly ValueDifference[] =>
    pairs
      .filter((pair) => rankOf(pair) === rank)
      .flatMap((pair) => columnsIn(pair, comparison, reveal));
  return [
    ...valuesOf(0),
    ...comparison.codes.map(({ name, serial, actual }) => ({
      on: '',
      table: responseName,
      row: name,
      serial,
      concurrent: actual,
    })),
    ...tables
      // A different status explains a missing body or location.
      .filter(({ table }) => table.name !== responseName || comparison.codes.length === 0)
      .flatMap(({ table, excess }) => (excess === 0 ? [] : countIn(table, excess, result))),
    ...valuesOf(1),
    ...valuesOf(2),
  ];
}

/** Differences in generated values come last, because those values cannot be shown. */
function rankOf(pair: RowPair): number {
  const [serial] = pair;
  if (differingColumns(pair).every((column) => serial.generated.has(column))) return 2;
  return hasOneKey(pair) && !isResponse(serial.table) ? 0 : 1;
}

function differingColumns([serial, concurrent]: RowPair): readonly string[] {
  return columnsOf([serial.row, concurrent.row]).filter(
    (column) => column !== callerColumn && serial.row[column] !== concurrent.row[column],
  );
}

function countIn(
  table: DifferentRow['table'],
  excess: number,
  { changes = [] }: RunResult,
): ValueDifference {
  const { added = [], removed = [] } = changes.find((one) => idOf(one) === idOf(table)) ?? {};
  const counts = isHttpWrite(table.name) ? 'requests' : 'rows';
  const textOf = (count: number): string =>
    counts === 'rows' && count > 0 ? `+${count}` : String(count);
  const count = isResponse(table)
    ? Math.max(0, excess)
    : wholeRows(added, (row) => row).length - wholeRows(removed, (row) => row).length;
  return {
    on: table.channel,
    table: safe(table.name),
    counts,
    ...(counts === 'rows' && isKey(table) && { inKey: true }),
    serial: textOf(count - excess),
    concurrent: textOf(count),
  };
}

function keyColumnsOf({ table, row, generated }: DifferentRow): readonly string[] {
  return isHttpWrite(table.name)
    ? []
    : identityColumns(table, row).filter((one) => !generated.has(one));
}

/** Pairs each row with the most similar row of the other run, preferring a row with the same key. */
function pairsOf(
  serial: readonly DifferentRow[],
  concurrent: readonly DifferentRow[],
): readonly RowPair[] {
  const likeness = ([a, b]: RowPair): number =>
    Object.keys(a.row).reduce(
      (sum, column) => sum + Number(a.row[column] === b.row[column]),
      hasOneKey([a, b]) ? 1000 : 0,
    );
  const [left = [], right = []] = [serial, concurrent].map((rows) => rows.slice(0, 10 * maxPairs));
  const taken = new Set<DifferentRow>();
  return left
    .flatMap((a) => right.map((b): RowPair => [a, b]))
    .sort((x, y) => likeness(y) - likeness(x))
    .filter(([a, b]) => {
      const isFree = !taken.has(a) && !taken.has(b);
      if (isFree) taken.add(a).add(b);
      return isFree;
    })
    .slice(0, maxPairs);
}

function hasOneKey([a, b]: RowPair): boolean {
  const columns = keyColumnsOf(a);
  return columns.length > 0 && columns.every((column) => a.row[column] === b.row[column]);
}

function columnsIn(
  pair: RowPair,
  comparison: OrderComparison,
  reveal: Reveal,
): readonly ValueDifference[] {
  const [serial, concurrent] = pair;
  const differing = differingColumns(pair);
  const constant = differing.filter((column) => !serial.generated.has(column));
  const valueOf = (one: DifferentRow, column: string): string | null =>
    column in one.row ? shownCell(one, column, comparison, reveal) : '(none)';
  const keyText = (column: string): string =>
    [
      ...(column === callerColumn || serial.table.keys === undefined ? [] : [safe(column)]),
      excerpt(valueOf(serial, column), null),
    ].join(' ');
  const row = hasOneKey(pair) ? keyColumnsOf(serial).map(keyText).join(', ') : undefined;
  return (constant.length > 0 ? constant : differing).map((column) => {
    const [usual, actual] = [valueOf(serial, column), valueOf(concurrent, column)];
    const { channel, name } = serial.table;
    return {
      on: channel,
      table: safe(name),
      row,
      column: safe(column),
      serial: excerpt(usual, actual),
      concurrent: excerpt(actual, usual),
    };
  });
}

/** Shortens a long value to begin just before its first difference from the other value. */
function excerpt(text: string | null, other: string | null): string | null {
  if (text === '') return "''";
  if (text === null || text.length <= maxCellChars) return text;
  const common = Array.from(text).findIndex((_, at) => text[at] !== other?.[at]);
  const from = common < maxCellChars - 10 ? 0 : common - 10;
  const end = from + maxExcerptChars;
  const part = text.slice(from, end).replaceAll(/\p{Surrogate}/gu, '');
  return `${from > 0 ? '…' : ''}${part}${end < text.length ? '…' : ''}`;
}

export function shownRow(
  different: DifferentRow,
  comparison: OrderComparison,
  reveal: Reveal,
): RowDifference {
  const { table, run, row } = different;
  const cells = Object.keys(row).map(
    (column) => [safe(column), shownCell(different, column, comparison, reveal)] as const,
  );
  return { on: table.channel, table: safe(table.name), run, row: Object.fromEntries(cells) };
}

function safe(text: string): string {
  return stringToText(text.slice(0, maxValueChars));
}

function shownCell(
  different: DifferentRow,
  column: string,
  { order, rows, byReference = false }: OrderComparison,
  reveal: Reveal,
): EncodedCell {
  const { table, row, generated } = different;
  const cell = row[column] ?? null;
  if (cell === null) return null;
  if (column === callerColumn) return order[Number(cell)] ?? '';
  if (isSecret(table, column, cell, reveal)) return blot;
  if (table.name === mailText) return generated.has(column) ? '(generated)' : hiddenText(cell);
  if (generated.has(column) && !isTelling(different, column, byReference))
    return generatedText(cell, byReference);
  return revealedText(cell, reveal, (text) => mayShow(different, column, text, rows));
}

function revealedText(cell: string, reveal: Reveal, isShown: (text: string) => boolean): string {
  const text = reveal(cell);
  if (text === undefined) return `(digest ${cell.slice(0, 10)})`;
  return isShown(text) ? safe(text) : hiddenText(cell);
}

/** The digest shows which values differ. */
function hiddenText(cell: string): string {
  return `(hidden ${cell.slice(0, 4)})`;
}

/** No query names these columns. A value is shown if it is short, and differs or identifies its row. */
function mayShow(
  { table, row }: DifferentRow,
  column: string,
  text: string,
  rows: readonly DifferentRow[],
): boolean {
  if (isKey(table) && column === keyColumn) return text.split(/[:/{}]/).every(isShortValue);
  const own = rows.filter((one) => idOf(one.table) === idOf(table));
  const isInConflict =
    identityColumns(table, row).includes(column) || differsIn(own, (one) => one.row[column]);
  return isInConflict ? isShortValue(text) : isTrivialValue(text);
}

export function differsIn(
  rows: readonly DifferentRow[],
  cellOf: (row: DifferentRow) => unknown,
): boolean {
  const [serial = [], concurrent = []] = (['serial', 'concurrent'] as const).map((run) =>
    rows.filter((one) => one.run === run).map(cellOf),
  );
  return without(serial, concurrent).length > 0 || without(concurrent, serial).length > 0;
}

function isSecret(
  table: DifferentRow['table'],
  column: string,
  cell: string,
  reveal: Reveal,
): boolean {
  // The name of a Redis key says what its value is.
  const isNamedByKey = isKey(table) && column !== keyColumn && namesSecret(table.name);
  // Without its text, only the cell tells whether it is a number.
  const text = reveal(cell) ?? (isNumberCell(cell) ? '0' : cell);
  return isSecretCell(isNamedByKey ? `${table.name} ${column}` : column, text, table.name);
}

/** Whether a generated value is worth showing: a time, a reference, or a key that the program chose. */
function isTelling({ table, row }: DifferentRow, column: string, byReference: boolean): boolean {
  return (
    wordsOf(row[column]).some((word) => word.some((token) => token.startsWith('t'))) ||
    (isNumberCell(row[column]) && (byReference || table.keys?.[column]?.drawn === false))
  );
}

/** A random value may be a credential. Its digest shows where else it occurs. */
function generatedText(cell: string, byReference: boolean): string {
  const { length } = wordsOf(cell);
  if (!isNumberCell(cell) && length !== 1) return `(${amount(length, 'word')})`;
  return byReference ? `(generated ${cell.slice(0, 4)})` : '(generated)';
}
