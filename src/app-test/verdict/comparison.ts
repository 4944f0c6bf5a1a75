/** Compares the tables of a run with those of a serial run, up to the names of generated values. */
import { groupBy } from '../../base/domain/group-by.ts';
import { without } from '../../base/domain/multiset.ts';
import type { EncodedRow, TableChange } from '../record/result.ts';
import { fits, TablePatterns } from './patterns.ts';
import { unmetGoals, type Goal } from './renaming.ts';
import { callerColumn, columnsOf, type Covers, type RunTables, type TableName } from './tables.ts';
import { remainders, type Variation } from './variation.ts';

/** A row that only one of the runs has. */
export interface DifferentRow {
  readonly table: TableName & Pick<TableChange, 'keys'>;
  readonly run: 'serial' | 'concurrent';
  readonly row: EncodedRow;
  /** The columns of its table that hold generated values. */
  readonly generated: ReadonlySet<string>;
}

export interface TableComparison {
  readonly rows: readonly DifferentRow[];
  /** Each row has an equal row in the other run, but the references between the rows differ. */
  readonly byReference?: boolean;
  /** There are too many similar rows to decide the comparison. */
  readonly undecided?: boolean;
}

interface TableGoals {
  readonly table: TableName;
  readonly generated: ReadonlySet<string>;
  readonly goals: readonly Goal[];
  readonly found: readonly EncodedRow[];
}

export function isEqual({ rows, undecided }: TableComparison): boolean {
  return rows.length === 0 && undecided !== true;
}

export function compareTables(
  serial: RunTables,
  actual: RunTables,
  variation: Variation,
  covers: Covers,
): TableComparison {
  const tables = [...new Map([...actual.tables, ...serial.tables])]
    .filter(([, table]) => covers(table))
    .map(([id, table]) => {
      const sides = remainders(serial.tables.get(id), actual.tables.get(id));
      const patterns = new TablePatterns(table, variation, serial, actual);
      return goalsOf(table, sides, patterns, covers);
    });
  const hasSurplus = tables.some(({ goals, found }) => goals.length !== found.length);
  const unmet = hasSurplus ? undefined : unmetGoals(tables.flatMap(({ goals }) => goals));
  if (unmet?.length === 0) return { rows: [] };
  const unpaired = tables.flatMap(unpairedRows);
  if (unmet === undefined || unpaired.length > 0) return { rows: unpaired };
  if (unmet === 'undecided') return { rows: [], undecided: true };
  return { rows: tables.flatMap((one) => rowsOfGoals(one, new Set(unmet))), byReference: true };
}

function goalsOf(
  table: TableChange,
  sides: readonly [readonly EncodedRow[], readonly EncodedRow[]],
  patterns: TablePatterns,
  covers: Covers,
): TableGoals {
  const columns = columnsOf(sides.flat()).filter(
    (one) => one === callerColumn || covers(table, one),
  );
  // A row does not count if all its columns are ignored, as for an ignored field of a JSON object.
  const [expected = [], all = []] = sides.map((rows) =>
    rows
      .map((row) => project(row, columns))
      .filter((row) => Object.keys(row).some((one) => one !== callerColumn)),
  );
  const made = expected.map((row) => patterns.of(row));
  const constant = made.filter(({ open }) => open.size === 0).map(({ row }) => row);
  const found = without(all, constant);
  const missing = new Set(without(constant, all));
  const generated = new Set(made.flatMap(({ open }) => [...open]));
  const shapeOf = (row: EncodedRow): string =>
    JSON.stringify(
      Object.entries(row).map(([name, cell]) => (generated.has(name) ? name : [name, cell])),
    );
  const groups = groupBy(found, shapeOf);
  const goals = made
    .filter(({ open, row }) => open.size > 0 || missing.has(row))
    .map((pattern): Goal => ({ ...pattern, candidates: groups.get(shapeOf(pattern.row)) ?? [] }));
  return { table, generated, goals, found };
}

function project(row: EncodedRow, columns: readonly string[]): EncodedRow {
  return Object.fromEntries(
    columns.filter((one) => one in row).map((one) => [one, row[one] ?? null]),
  );
}

/** The rows that remain when each pattern has taken the first row that fits it. */
function unpairedRows({ table, generated, goals, found }: TableGoals): readonly DifferentRow[] {
  const taken = new Set<EncodedRow>();
  const missing = goals.filter((goal) => {
    const row = goal.candidates.find((one) => !taken.has(one) && fits(goal, one));
    if (row !== undefined) taken.add(row);
    return row === undefined;
  });
  const extra = found.filter((row) => !taken.has(row));
  return differentRows({ table, generated }, missing, extra);
}

function rowsOfGoals(table: TableGoals, unmet: ReadonlySet<Goal>): readonly DifferentRow[] {
  const own = table.goals.filter((goal) => unmet.has(goal));
  const groups = new Set(own.map(({ candidates }) => candidates));
  return differentRows(table, own, [...groups].flat());
}

function differentRows(
  { table, generated }: Pick<TableGoals, 'table' | 'generated'>,
  goals: readonly Goal[],
  rows: readonly EncodedRow[],
): readonly DifferentRow[] {
  return [
    ...goals.map(({ row }) => ({ table, generated, run: 'serial', row }) as const),
    ...rows.map((row) => ({ table, generated, run: 'concurrent', row }) as const),
  ];
}
