/** Copies, compares and restores one table inside a temporary MySQL or MariaDB server. */
import { randomBytes } from 'node:crypto';
import type { DataRow } from '../../../../chaos/services/server-data.ts';
import {
  changesFrom,
  noChanges,
  type CompareRows,
  type RowChanges,
  type SendSql,
  type TableCopy,
} from '../../app/read-tables.ts';
import { copyPrefix } from './catalog.ts';
import type { MysqlColumn, MysqlTable } from './tables.ts';
import type { WriteLog } from './write-log.ts';

export interface MysqlCopy extends TableCopy<MysqlTable> {
  readonly source: string;
  /** That of the log when the table last had exactly these rows. */
  basis: string | undefined;
  /** The table may have lost some of these rows without a trace in the log. */
  isOutdated: boolean;
  /** Its table of changed keys exists. */
  hasKeyTable: boolean;
}

export interface Session {
  readonly send: SendSql;
  readonly log: WriteLog;
}

/** `=` compares their values exactly. */
const exactTypes = /int$|^(?:decimal|float|double|date|datetime|timestamp|time|year)$/;
const digestColumn = `${copyPrefix}digest`;

async function numberOf(send: SendSql, query: string): Promise<number> {
  return Number(Object.values((await send(query))[0] ?? {})[0]);
}

async function countWritten(send: SendSql, statement: string): Promise<number> {
  await send(statement);
  return numberOf(send, 'SELECT ROW_COUNT()');
}

function withHistory({ source, period }: MysqlTable): string {
  return period.length > 0 ? `${source} FOR SYSTEM_TIME ALL` : source;
}

export async function copyTable({ send, log }: Session, table: MysqlTable): Promise<MysqlCopy> {
  const source = `mysql.${copyPrefix}${randomBytes(8).toString('hex')}`;
  const index = table.key.length > 0 ? `(PRIMARY KEY (${table.key.join()}))` : '';
  const columns = [...table.columns.map(({ name }) => name), ...table.period].join();
  const rowCount = await countWritten(
    send,
    `CREATE TABLE ${source} ${index} AS SELECT ${columns} FROM ${withHistory(table)}`,
  );
  const basis = log.basisOf(table);
  return { table, source, rowCount, basis, isOutdated: false, hasKeyTable: false };
}

function isLogged(log: WriteLog, table: MysqlTable, { basis }: MysqlCopy): boolean {
  return basis !== undefined && basis === log.basisOf(table);
}

/** Whether the log proves that neither the rows nor the counter have changed. */
export function isUntouched(log: WriteLog, table: MysqlTable, copy: MysqlCopy): boolean {
  return isLogged(log, table, copy) && log.writesOf(table.source).size === 0;
}

export function rowComparer(session: Session): CompareRows<MysqlTable, MysqlCopy> {
  const { send, log } = session;
  return async ([table, copy], limit) => {
    const read = ({ fields }: MysqlTable, from: string): Promise<readonly DataRow[]> =>
      send(`SELECT ${fields} FROM ${from} LIMIT ${limit}`);
    if (table === undefined)
      return { rows: [], removed: await read(copy.table, currentRows(copy)) };
    if (copy === undefined) return { rows: await read(table, table.source), removed: [] };
    if (isUntouched(log, table, copy)) return noChanges;
    if (table.key.length === 0) return compareDigests(send, table, copy, limit);
    if ((await listChangedKeys(session, table, copy)) === 0) return noChanges;
    return {
      rows: await read(table, changedRows(copy, table.source)),
      removed: await read(table, changedRows(copy, copy.source)),
    };
  };
}

/** The copy without its history. */
function currentRows({ source, table: { period } }: MysqlCopy): string {
  return period[1] === undefined
    ? source
    : `(SELECT * FROM ${source} WHERE ${period[1]} > NOW(6)) c`;
}

/** The rows of the table or its copy that `listChangedKeys` has found, as `t`. */
function changedRows(copy: MysqlCopy, source: string): string {
  const isListed = copy.table.key.map((name, index) => `t.${name} = k.${copyPrefix}${index}`);
  return `${copy.source}_keys k STRAIGHT_JOIN ${source} t ON ${isListed.join(' AND ')}`;
}

/** Fills a table with the keys of the rows that were inserted, updated or deleted. @returns their number */
async function listChangedKeys(
  session: Session,
  table: MysqlTable,
  copy: MysqlCopy,
): Promise<number> {
  const { send } = session;
  const keyTable = `${copy.source}_keys`;
  const keys = table.key.map((name, index) => `a.${name} AS ${copyPrefix}${index}`).join();
  await send(
    copy.hasKeyTable
      ? `DELETE FROM ${keyTable}`
      : `CREATE TABLE ${keyTable} AS SELECT ${keys} FROM ${copy.source} a LIMIT 0`,
  );
  copy.hasKeyTable = true;
  const list = (from: string): Promise<number> =>
    countWritten(send, `INSERT INTO ${keyTable} SELECT ${keys} FROM ${from}`);
  const appended = await appendedRows(session, table, copy);
  if (appended !== undefined) return list(`${table.source} a WHERE ${appended}`);
  const unmatched = (from: string, other: string, conditions: readonly string[]): string =>
    `${from} a LEFT JOIN ${other} b ON ${conditions.join(' AND ')} WHERE b.${table.key[0] ?? ''} IS NULL`;
  const sameKey = table.key.map((name) => `a.${name} = b.${name}`);
  const sameRow = [...sameKey, ...table.columns.map(isSameValue)];
  const written = await list(unmatched(table.source, copy.source, sameRow));
  const kept = `SELECT (SELECT COUNT(*) FROM ${table.source}) - (SELECT COUNT(*) FROM ${changedRows(copy, table.source)})
    + (SELECT COUNT(*) FROM ${changedRows(copy, copy.source)})`;
  if ((await numberOf(send, kept)) === copy.rowCount) return written;
  return written + (await list(unmatched(copy.source, table.source, sameKey)));
}

function isSameValue({ name, type }: MysqlColumn): string {
  return exactTypes.test(type)
    ? `a.${name} <=> b.${name}`
    : `CAST(a.${name} AS BINARY) <=> CAST(b.${name} AS BINARY)`;
}

/** @returns a condition for the new rows, if the table has only gained rows after its last key */
async function appendedRows(
  { send, log }: Session,
  table: MysqlTable,
  copy: MysqlCopy,
): Promise<string | undefined> {
  const writes = log.writesOf(table.source);
  const mayHaveLost = copy.isOutdated || writes.has('update') || writes.has('delete');
  if (mayHaveLost || !isLogged(log, table, copy) || copy.rowCount === 0) return undefined;
  const [first = ''] = table.key;
  const isNew = `${first} > (SELECT MAX(${first}) FROM ${copy.source})`;
  const count = `SELECT COUNT(*) FROM ${table.source}`;
  const others = await numberOf(send, `SELECT (${count}) - (${count} WHERE ${isNew})`);
  return others === copy.rowCount ? isNew : undefined;
}

function digestOf(columns: readonly MysqlColumn[]): string {
  const parts = columns.map(({ name, type }) => {
    // A FLOAT is printed with only six digits.
    const value = `CAST(${name}${type === 'float' ? ' + 0e0' : ''} AS BINARY)`;
    return `IFNULL(${exactTypes.test(type) ? value : `SHA2(${value}, 256)`}, '')`;
  });
  return `SHA2(CONCAT_WS(',', ${parts.join()}), 256)`;
}

/** Returns each `digest` with its `surplus` in the first table. */
function unequalDigests(digest: string, one: string, other: string): string {
  return `SELECT digest, SUM(n) AS surplus FROM (SELECT ${digest} AS digest, 1 AS n FROM ${one}
    UNION ALL SELECT ${digest}, -1 FROM ${other}) sides GROUP BY digest HAVING SUM(n) <> 0`;
}

async function compareDigests(
  send: SendSql,
  table: MysqlTable,
  copy: MysqlCopy,
  limit: number,
): Promise<RowChanges> {
  const digest = digestOf(table.columns);
  const sides = [table.source, currentRows(copy)] as const;
  const found = await send(`${unequalDigests(digest, ...sides)} LIMIT ${limit}`);
  const surpluses = new Map(found.map((row) => [row['digest'], Number(row['surplus'])]));
  const counted: (readonly [DataRow, number])[] = [];
  for (const from of sides) {
    const own = [...surpluses].filter(([, surplus]) => surplus > 0 === (from === table.source));
    if (own.length === 0) continue;
    const rows = await send(`SELECT ${table.fields}, ${digest} AS ${digestColumn} FROM ${from}
      WHERE ${digest} IN (${own.map(([value]) => `'${value ?? ''}'`).join()}) GROUP BY ${digestColumn}`);
    for (const { [digestColumn]: value, ...row } of rows)
      counted.push([row, surpluses.get(value) ?? 0]);
  }
  return changesFrom(counted, limit);
}

export async function isUnchanged(
  session: Session,
  table: MysqlTable,
  copy: MysqlCopy,
): Promise<boolean> {
  if (isUntouched(session.log, table, copy)) return true;
  if (table.key.length > 0) return (await listChangedKeys(session, table, copy)) === 0;
  const period = table.period.map((name) => ({ name, type: 'timestamp' }));
  const digest = digestOf([...table.columns, ...period]);
  const query = `${unequalDigests(digest, withHistory(table), copy.source)} LIMIT 1`;
  return (await session.send(query)).length === 0;
}

/** @returns whether it has written to the table */
export async function restoreTable(
  session: Session,
  table: MysqlTable,
  copy: MysqlCopy,
): Promise<boolean> {
  if (await isUnchanged(session, table, copy)) return false;
  const { send, log } = session;
  const { source, key, period, triggers } = table;
  const columns = [...table.stored, ...period].join();
  const insert = async (from: string): Promise<void> => {
    const statement = `INSERT INTO ${source} (${columns}) SELECT ${columns} FROM ${from}`;
    // A trigger may change the rows.
    if ((await countWritten(send, statement)) > 0 && triggers.includes('INSERT'))
      copy.isOutdated = true;
  };
  log.touch(source);
  // TRUNCATE fires no trigger.
  if (key.length > 0 && !triggers.includes('DELETE')) {
    log.deleted(source, await countWritten(send, `DELETE t FROM ${changedRows(copy, source)}`));
    await insert(changedRows(copy, copy.source));
    return true;
  }
  // TRUNCATE creates a new file, which takes longer than deleting a few rows.
  if (copy.rowCount === 0 && period.length === 0 && !triggers.includes('DELETE')) {
    log.deleted(source, await countWritten(send, `DELETE FROM ${source}`));
    return true;
  }
  const emptying = period.length > 0 ? ['DELETE FROM', 'DELETE HISTORY FROM'] : ['TRUNCATE TABLE'];
  for (const verb of emptying) await send(`${verb} ${source}`);
  await insert(copy.source);
  return true;
}
