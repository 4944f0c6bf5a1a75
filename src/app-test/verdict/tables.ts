/** The data and the responses of a run as tables, and the parts of them that a comparison covers. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { globMatcher } from '../../base/domain/glob.ts';
import { parseText } from '../../base/domain/text.ts';
import {
  instancesOf,
  tableId,
  type CallerOutcome,
  type EncodedRow,
  type OperationRecord,
  type RunResult,
  type SerialRun,
  type TableChange,
} from '../record/result.ts';

export type TableName = Pick<TableChange, 'channel' | 'name'>;
/** Whether a column is compared. Without a column: whether any part of the table is. */
export type Covers = (table: TableName, column?: string) => boolean;

/** One side of a comparison. */
export interface RunTables extends Pick<RunResult, 'fromEpochMs' | 'toEpochMs'> {
  readonly tables: ReadonlyMap<string, TableChange>;
}

export const responseName = 'response';
export const afterName = 'after';
const locationColumn = 'Location';
/** The column that identifies a response, by the position of its operation in the serial order. */
export const callerColumn = '(caller)';
/** Follows the name of a queue's key or table, in that of the tasks that remain there. */
export const tasksSuffix = '.(tasks)';
/** The state of a task that has ended in another way than usual, such as `failed`. */
export const endedColumn = '(ended)';

export function idOf({ channel, name }: TableName): string {
  return tableId(channel, name);
}

/** A statement names a table without its schema. */
export function objectOf(table: string): string {
  return table.replace(/^.*\./, '').toLowerCase();
}

export function isResponse({ channel }: TableName): boolean {
  return channel === '';
}

export function responseRows({
  location,
  body: [first, ...others] = [],
}: CallerOutcome): readonly EncodedRow[] {
  return [{ ...first, ...(location !== undefined && { [locationColumn]: location }) }, ...others];
}

type RunCallers = readonly (OperationRecord | undefined)[];

/** Leaves out the responses to `after` that the other run lacks, because its process was still working or had died. */
export function withCommonAfter(callers: RunCallers, others: RunCallers): RunCallers {
  return callers.map((one, position) =>
    one && others[position]?.after === undefined ? { ...one, after: undefined } : one,
  );
}

/** @param callers in the serial order. A missing caller has no response. */
export function tablesOf(
  { fromEpochMs, toEpochMs, changes = [] }: RunResult,
  callers: RunCallers = [],
): RunTables {
  const tableOf = (
    name: string,
    rowsOf: (operation: OperationRecord) => readonly EncodedRow[],
  ): TableChange => {
    const added = callers.flatMap((operation, position) =>
      (operation ? rowsOf(operation) : []).map((row) => ({
        [callerColumn]: String(position),
        ...row,
      })),
    );
    return { channel: '', name, added, removed: [] };
  };
  const all = [
    ...changes,
    tableOf(responseName, ({ outcome }) => responseRows(outcome)),
    tableOf(afterName, ({ after = [] }) => after),
  ];
  return { fromEpochMs, toEpochMs, tables: new Map(all.map((table) => [idOf(table), table])) };
}

export function callersOf({ order, operations }: SerialRun): RunCallers {
  return instancesOf(order).map((name) => operations[name]);
}

export function columnsOf(rows: readonly EncodedRow[]): readonly string[] {
  const columns = new Set<string>();
  for (const row of rows) for (const column of Object.keys(row)) columns.add(column);
  return [...columns];
}

/** A pattern covers what it names and everything below. It may omit the dependency and the method. */
export function ignoreMatcher(
  patterns: readonly string[],
): (channel: string, name: string) => boolean {
  const matches = globMatcher(patterns.flatMap((one) => [one, `${one}.*`]));
  return (channel, name) =>
    [name, `${channel}.${name}`, name.replace(/^[A-Z]+ /, '')].some((one) =>
      matches(parseText(one)),
    );
}

export function notIgnored(patterns: readonly string[]): Covers {
  if (patterns.length === 0) return () => true;
  const isIgnored = ignoreMatcher(patterns);
  const known = new Map<string, boolean>();
  return ({ channel, name }, column) => {
    const path = column === undefined ? name : `${name}.${column}`;
    return getOrInsert(known, tableId(channel, path), () => !isIgnored(channel, path));
  };
}
