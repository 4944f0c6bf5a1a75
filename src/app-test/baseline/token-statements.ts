/** How the SQL writes of a program use a column that may hold a fencing token. */
import type { StateTable } from '../engine/data-state.ts';
import { isDataWrite, type Exchange } from '../traffic/trace.ts';
import { objectOf } from '../verdict/tables.ts';

interface Statement {
  readonly table: string;
  readonly columns: readonly string[];
  /** Without quotes, before and after its first WHERE. */
  readonly assignments: string;
  readonly conditions: string;
  readonly acquires: boolean;
}

/** One assignment to a column. */
export interface ColumnWrite {
  readonly table: StateTable;
  readonly column: string;
  /** The positive integers that the run left in the column. */
  readonly values: readonly string[];
  /** The statement asks for the lock. */
  readonly acquires: boolean;
  /** It adds 1 to the column. */
  readonly isRaised: boolean;
  /** It is conditional on the column being below something. */
  readonly hasLimit: boolean;
  /** It stores a number unless the column has a higher one: `SET fence = 7 WHERE fence < 7`, or `SET fence = greatest(fence, 7)`. */
  readonly isStamp: boolean;
  /** The later writes that are conditional on such a value in the column. */
  readonly guarded: readonly Pick<Statement, 'table' | 'columns'>[];
}

/** @param work the requests of one instance that ran alone @param tables what it left */
export function columnWrites(
  work: readonly Exchange[],
  tables: readonly StateTable[],
): readonly ColumnWrite[] {
  const statements = work.filter(isDataWrite).flatMap(statementsOf);
  return statements.flatMap((statement, at) => {
    const table = tables.find(({ name }) => objectOf(name) === statement.table);
    const later = statements.slice(at + 1);
    return statement.columns.flatMap((column) =>
      table === undefined ? [] : columnWrite(statement, later, table, column),
    );
  });
}

function columnWrite(
  { assignments, conditions, acquires }: Statement,
  later: readonly Statement[],
  table: StateTable,
  column: string,
): ColumnWrite {
  const has = (pattern: string, text: string): boolean =>
    new RegExp(pattern.replaceAll('COLUMN', String.raw`(?:\w+\.)?\b${column}\b`), 'i').test(text);
  const values = table.rows
    .flatMap((row) => row[column] ?? [])
    .filter((one) => /^[1-9]\d*$/.test(one));
  // A limit, as in `used <= max_uses` or `used <= 5`, is not the value that the holder has drawn.
  const drawn = String.raw`'?(?:[$?:@%]\w*|(?:${values.join('|') || '1'})\b)'?`;
  const isAtMost = (text: string): boolean =>
    has(String.raw`COLUMN\s*<=?\s*${drawn}|(?<![\w.])${drawn}\s*>=?\s*COLUMN`, text);
  const keepsHighest = has(
    String.raw`COLUMN\s*=\s*greatest\s*\(\s*(?:COLUMN\s*,\s*${drawn}|${drawn}\s*,\s*COLUMN)\s*\)`,
    assignments,
  );
  return {
    table,
    column,
    values,
    acquires,
    isRaised: has(String.raw`COLUMN\s*=\s*COLUMN\s*\+\s*1\b`, assignments),
    hasLimit: has(String.raw`COLUMN\s*<|>=?\s*COLUMN`, conditions),
    isStamp: isAtMost(conditions) || keepsHighest,
    guarded: later.filter(
      (one) => isAtMost(one.conditions) || has(String.raw`COLUMN\s*=\s*${drawn}`, one.conditions),
    ),
  };
}

function statementsOf({ request, lockEffect }: Exchange): readonly Statement[] {
  if (request.sql === undefined) return [];
  const text = (request.statements ?? []).join(';').replaceAll(/["`]/g, '');
  const [assignments = '', ...conditions] = text.split(/\bWHERE\b/i);
  return (request.access?.writes ?? []).map(({ name, columns = [] }) => ({
    table: name,
    columns: columns.filter((column) => /^\w+$/.test(column)),
    assignments,
    conditions: conditions.join(' '),
    acquires: lockEffect === 'acquire',
  }));
}
