/** What a trial and the serial runs show about whether a write changes the result of a read. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { EncodedRow, TableChange } from '../record/result.ts';
import type { TrialRecord } from '../record/trial.ts';
import type { Reference } from '../verdict/reference.ts';
import { objectName, rowId, type Access } from './accesses.ts';

/**
 * Whether the read returns the same rows before and after the operation that writes.
 * @param position the number of operations that precede the reader in the serial run to compare with
 */
export type IsUnaffected = (read: Access, write: Access, position: number) => boolean;

export function readEvidence({ result }: TrialRecord, reference?: Reference): IsUnaffected {
  const tables = [result, ...(reference?.baseline.runs ?? [])].flatMap((run) => run?.changes ?? []);
  const known = new Map<Access, boolean>();
  return (read, write, position) => {
    const { instance, anyPoint: { id = '' } = {} } = read.request;
    const rows = result?.operations[instance]?.reads?.[id];
    const usual = rows === undefined ? [] : (reference?.usual(instance) ?? []);
    const changes = getOrInsert(known, write, () => changesValues(write, tables));
    return !changes || usual.some((one) => one.position === position && one.reads?.[id] === rows);
  };
}

/** An update may assign the values that its rows already have. */
function changesValues({ object, sets }: Access, tables: readonly TableChange[]): boolean {
  const own = tables.filter((table) => objectName(table) === object);
  return sets === undefined || own.length === 0 || own.some((one) => differsIn(one, sets));
}

function differsIn(table: TableChange, columns: readonly string[]): boolean {
  const cellsOf = (row: EncodedRow): readonly string[] =>
    Object.entries(row).flatMap(([path, cell]) =>
      cell !== null && columns.includes(path.toLowerCase().replace(/\..*/, ''))
        ? [rowId(table, row), path, cell].join()
        : [],
    );
  return (
    table.added.flatMap(cellsOf).sort().join() !== table.removed.flatMap(cellsOf).sort().join()
  );
}

/** Whether two writes of one operation may cancel out, as when it sets a flag and clears it. */
export function mayCancel(a: Access, b: Access): boolean {
  if (a === b || !b.writes || a.object !== b.object) return false;
  if (a.use !== b.use)
    return (
      a.use === 'delete' ||
      b.use === 'delete' ||
      [a, b].some(({ sets }) => sets?.some((one) => one in a.equal || one in b.equal))
    );
  return a.sets?.some((column) => b.sets?.includes(column)) ?? a.onConflict === 'update';
}
