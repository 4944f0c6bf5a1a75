/** Interprets the rows of a migration tool's lock table. */
import { unknown } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { rowSnapshot, type Origin } from './row-snapshot.ts';
import { parseRow, rowValueCount, type LeaseRow } from './row-statements.ts';
import type { LeaseTable } from './tables.ts';

function emptyTableSnapshot(table: LeaseTable, origin: Origin): LockSnapshot | undefined {
  const { missingRow } = table.description;
  if (missingRow === undefined) return undefined;
  const text = `the table has no row, so every migration fails as if it were locked; when no migration is running, run: ${missingRow}`;
  return {
    ...rowSnapshot(table, parseRow(Array<null>(rowValueCount).fill(null)), origin),
    state: 'unknown',
    notes: [{ code: 'missing-row', severity: 'warn', text }],
  };
}

/** Where a table may have several rows, each is a lock. They are named `TABLE:KEY` if several are held. */
export function migrationLocks(
  table: LeaseTable,
  rows: readonly LeaseRow[],
  origin: Origin,
): readonly LockSnapshot[] {
  const held = heldRowLocks(table, rows, origin);
  return held.length > 1 ? held : [tableSnapshot(table, rows, origin) ?? []].flat();
}

/** The held rows under their own names. Empty if the table is one lock, however many rows it has. */
export function heldRowLocks(
  table: LeaseTable,
  rows: readonly LeaseRow[],
  origin: Origin,
): readonly LockSnapshot[] {
  if (table.description.allowsExtraRows !== true) return [];
  return rows
    .map((row) => rowSnapshot(table, row, origin))
    .filter(({ state }) => state !== 'free')
    .map((lock) => ({ ...lock, ref: { name: `${table.name}:${lock.rowKey ?? ''}` as Text } }));
}

/** Undefined if the table has and needs no row. */
function tableSnapshot(
  table: LeaseTable,
  rows: readonly LeaseRow[],
  origin: Origin,
): LockSnapshot | undefined {
  if (rows.length === 0) return emptyTableSnapshot(table, origin);
  const locks = rows.map((row) => rowSnapshot(table, row, origin));
  const held = locks.filter(({ state }) => state !== 'free');
  const lock = held[0] ?? locks[0];
  if (lock === undefined || rows.length === 1 || table.description.allowsExtraRows === true)
    return lock;
  const text = `the table has ${rows.length} rows instead of one, which can make every migration fail; when no migration is running, delete all but one (Knex: knex migrate:unlock)`;
  const notes = [{ code: 'extra-rows', severity: 'warn', text } as const, ...lock.notes];
  if (held.length === 1) return { ...lock, notes };
  const state = held.length === 0 ? 'unknown' : lock.state;
  return {
    ...lock,
    state,
    holders: unknown('the table has several rows'),
    notes,
    identity: undefined,
  };
}
