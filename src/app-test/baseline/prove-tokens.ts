/**
 * Proves by experiment that a column holds a fencing token. A serial run is repeated with each counter advanced by a
 * distance of its own. The column then shows which counter it follows, and a stock with a limit shows its limit.
 */
import { isSurelyLock } from '../record/result.ts';
import type { DataState, StateTable } from '../engine/data-state.ts';
import { keyColumn } from '../record/rows.ts';
import type { Exchange } from '../traffic/trace.ts';
import { workOf } from '../traffic/transactions.ts';
import { objectOf } from '../verdict/tables.ts';
import { columnWrites, type ColumnWrite } from './token-statements.ts';

/** The requests of one instance that ran alone, and the tables that it left. */
export interface LoneWork {
  readonly work: readonly Exchange[];
  readonly tables: readonly StateTable[];
}

/** A Redis key that holds one integer. */
interface CounterKey {
  readonly table: StateTable;
  /** Its exact name. */
  readonly key: string;
}

export interface AdvancedCounter {
  readonly distance: number;
  /** Absent for an SQL sequence. */
  readonly key?: CounterKey | undefined;
}

export function loneWork(exchanges: readonly Exchange[], state: DataState | undefined): LoneWork {
  return { work: workOf(exchanges), tables: [...(state?.values() ?? [])] };
}

/** The writes that store a value only if the column has no higher one. */
export function stampsIn({ work, tables }: LoneWork): readonly ColumnWrite[] {
  return columnWrites(work, tables).filter(({ isStamp, isRaised }) => isStamp && !isRaised);
}

function nameOf({ table, column }: ColumnWrite): string {
  return `${table.name}.${column}`;
}

/** The keys from which the value of a stamp may have come. */
export function counterKeysIn(run: LoneWork): readonly CounterKey[] {
  const stamped = stampsIn(run).flatMap(({ values }) => values);
  return run.tables.flatMap((table) => {
    const [first] = table.areKeys === true ? table.rows : [];
    const [key, value] = [first?.[keyColumn] ?? '', first?.['value'] ?? ''];
    // Redlock has a copy on each server.
    const isOne = table.rows.every((row) => row[keyColumn] === key && row['value'] === value);
    return isOne && stamped.includes(value) ? { table, key } : [];
  });
}

/** @returns each token as `TABLE.COLUMN`, and the keys of their counters */
export function provenTokens(
  usual: LoneWork,
  advanced: LoneWork,
  counters: readonly AdvancedCounter[],
): readonly string[] {
  const usualStamps = stampsIn(usual);
  const names = stampsIn(advanced).flatMap((stamp) => {
    const before = usualStamps.find((one) => nameOf(one) === nameOf(stamp))?.values ?? [];
    const follows = ({ distance }: AdvancedCounter): boolean =>
      before.some((value) => stamp.values.includes(String(BigInt(value) + BigInt(distance))));
    const [counter, other] = counters.filter(follows);
    if (counter === undefined || other !== undefined) return [];
    const source = counter.key?.table.name;
    // A sequence has gaps, so it counts nothing. A key may count sales, and the column may mirror that total.
    if (source !== undefined && !guardsOtherData(stamp)) return [];
    const drawn = stamp.values.filter((value) => !before.includes(value));
    const others = advanced.tables.filter(({ name }) => name !== source);
    return hasCopy(others, stamp, drawn) ? [] : [nameOf(stamp), source ?? []].flat();
  });
  return [...new Set(names)];
}

function guardsOtherData({ table, column, guarded }: ColumnWrite): boolean {
  return guarded.some(
    (write) => write.table !== objectOf(table.name) || write.columns.some((one) => one !== column),
  );
}

/** A number that is also stored or sent elsewhere may be that of an order or an invoice. */
function hasCopy(
  tables: readonly StateTable[],
  stamp: ColumnWrite,
  drawn: readonly string[],
): boolean {
  const cells = tables
    .filter((table) => !isSurelyLock(table))
    .flatMap((table) =>
      table.rows
        .flatMap((row) => Object.entries(row))
        .filter(([column]) => table !== stamp.table || column !== stamp.column),
    );
  return cells.some(([, cell]) => cell?.match(/\d+/g)?.some((digits) => drawn.includes(digits)));
}
