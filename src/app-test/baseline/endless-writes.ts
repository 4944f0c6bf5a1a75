/** Finds the data that a leader changes for as long as it leads. A trial lasts longer than a serial run, so it has other data. */
import type { DataRow } from '../../chaos/services/server-data.ts';
import { changedFields } from '../engine/data-fields.ts';
import type { DataState } from '../engine/data-state.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { CellEncoder, timeMsOf, wordsOf } from '../record/cells.ts';

/**
 * Compares what two runs of one instance have left.
 * @param watched the first run, in which its loop went on @param stopped a run in which fencepost stopped that loop
 * @returns the tables, columns and keys, as `ignore` names them
 */
export function findEndlessWrites(
  { routine, cycle, keepsLock }: Pick<TimingProfile, 'routine' | 'cycle' | 'keepsLock'>,
  watched: DataState | undefined,
  stopped: DataState | undefined,
): readonly string[] {
  if (routine === undefined || cycle !== undefined || !keepsLock) return [];
  if (watched === undefined || stopped === undefined) return [];
  const encoder = new CellEncoder();
  const changes = changedFields(withoutTimes(watched, encoder), withoutTimes(stopped, encoder));
  const keys = [...stopped.values()].flatMap(({ name, areKeys }) => (areKeys === true ? name : []));
  // A plain key has nothing but its value.
  return changes.map(({ table, field }) =>
    keys.includes(table) && field === `${table}.value` ? table : field,
  );
}

/** `serial` accepts another time anyway. */
function withoutTimes(state: DataState, encoder: CellEncoder): DataState {
  const timeless = (value: string | null): string =>
    wordsOf(encoder.encode(value))
      .flat()
      .filter((token) => Number.isNaN(timeMsOf(token)))
      .join();
  const rowOf = (row: DataRow): DataRow =>
    Object.fromEntries(Object.entries(row).map(([column, value]) => [column, timeless(value)]));
  return new Map([...state].map(([id, table]) => [id, { ...table, rows: table.rows.map(rowOf) }]));
}
