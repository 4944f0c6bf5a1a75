/** Tells which columns and keys differ between two readings of the data. */
import type { DataRow } from '../../chaos/services/server-data.ts';
import { columnsOf } from '../verdict/tables.ts';
import type { DataState, StateTable } from './data-state.ts';

export interface FieldChange {
  readonly table: string;
  /** `TABLE.COLUMN`, or `TABLE` if the number of its rows has changed. */
  readonly field: string;
  /** A row is gone, or a prepared row has changed for the first time. That cannot go on forever. */
  readonly consumes: boolean;
}

export function changedFields(
  before: DataState | undefined,
  after: DataState | undefined,
): readonly FieldChange[] {
  const tables = new Map([...(before ?? []), ...(after ?? [])]);
  return [...tables].flatMap(([id, { name, isLock }]) =>
    isLock === true ? [] : changesIn(name, before?.get(id), after?.get(id)),
  );
}

type Rows = Partial<Pick<StateTable, 'rows' | 'removed'>>;

function changesIn(table: string, before: Rows = {}, after: Rows = {}): readonly FieldChange[] {
  const [{ rows: old = [], removed: wereGone = [] }, { rows = [], removed = [] }] = [before, after];
  const consumes = rows.length < old.length || removed.length > wereGone.length;
  if (consumes || rows.length !== old.length) return [{ table, field: table, consumes }];
  const valuesOf = (all: readonly DataRow[], column: string): string =>
    JSON.stringify(all.map((row) => String(row[column])).sort());
  return columnsOf([...old, ...rows])
    .filter((column) => valuesOf(old, column) !== valuesOf(rows, column))
    .map((column) => ({ table, field: `${table}.${column}`, consumes }));
}
