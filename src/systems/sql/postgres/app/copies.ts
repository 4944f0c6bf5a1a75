/** Copies, compares and restores tables inside a temporary PostgreSQL server, page by page. */
import { randomUUID } from 'node:crypto';
import type { DataRow } from '../../../../chaos/services/server-data.ts';
import { changesFrom, noChanges, type CompareRows, type TableCopy } from '../../app/read-tables.ts';
import { escapeLiteral, type PostgresConnection } from '../client/connection.ts';
import { rowsOf, savedPages } from './databases.ts';
import type { PostgresTable } from './tables.ts';
import type { WriteLog } from './write-log.ts';

export interface PostgresCopy extends TableCopy<PostgresTable> {
  readonly id: string;
  readonly pageCount: number;
}

export interface Session {
  readonly client: PostgresConnection;
  readonly log: WriteLog;
}

export const createSavedPages = `CREATE TABLE IF NOT EXISTS ${savedPages}
  (copy uuid, page bigint, rows text[], PRIMARY KEY (copy, page)) WITH (autovacuum_enabled = off)`;

/** Up to this size, a restore also keeps the physical order, which a query without ORDER BY shows. */
const maxOrderedRows = 5000;
/** Beyond this, a scan is faster than a lookup of each row. */
const maxListedPages = 2000;
/** A request locks all its tables and their indexes, and the server has room for a few thousand locks. */
const tablesPerRequest = 100;
/** Refilling this many costs no more than finding those that have changed. */
const maxUncomparedPages = 3;
const pagesPerCopy = 2048;
const pageBytes = "current_setting('block_size')::int";
/** The header of a row, and its pointer. */
const minRowBytes = 28;

/** Undefined stands for all of them. */
type Pages = ReadonlySet<number> | undefined;

export async function copyTable(
  { client, log }: Session,
  table: PostgresTable,
): Promise<PostgresCopy> {
  const id = randomUUID();
  const size = `SELECT pg_relation_size(${escapeLiteral(table.source)}) / ${pageBytes} AS pages`;
  const pages = Number((await rowsOf(client, size))[0]?.['pages']);
  let rowCount = 0;
  for (let first = 0; first <= pages; first += pagesPerCopy) {
    const next = first + pagesPerCopy;
    const [copied] = await rowsOf(
      client,
      `WITH copied AS (INSERT INTO ${savedPages}
        SELECT '${id}', (tid::text::point)[0]::bigint, array_agg(row ORDER BY tid) FROM (${liveRows(table)}
          WHERE ctid >= '(${first},0)' ${next > pages ? '' : `AND ctid < '(${next},0)'`}) live
        GROUP BY 2 RETURNING cardinality(rows) AS count) SELECT sum(count) AS count FROM copied`,
    );
    rowCount += Number(copied?.['count']);
    // The server keeps only the end of its log.
    if (pages > 0) await log.catchUp(client);
  }
  return { table, id, rowCount, pageCount: pages };
}

function liveRows({ source }: PostgresTable, pages?: Pages): string {
  const all = `SELECT ctid AS tid, ROW(t.*)::text COLLATE "C" AS row FROM ONLY ${source} t`;
  if (pages === undefined) return all;
  return `${all} WHERE ctid = ANY (ARRAY(SELECT format('(%s,%s)', page, line)::tid
    FROM unnest(${listOf(pages)}) page, generate_series(1, ${pageBytes} / ${minRowBytes}) line))`;
}

function savedRows({ id }: PostgresCopy, pages?: Pages): string {
  return `SELECT row COLLATE "C" FROM ${savedPages}, unnest(rows) WITH ORDINALITY AS saved (row, line)
    WHERE copy = '${id}' ${pages === undefined ? '' : `AND page = ANY (${listOf(pages)})`} ORDER BY page, line`;
}

function listOf(pages: ReadonlySet<number>): string {
  return `'{${[...pages].join()}}'::bigint[]`;
}

/** The pages in which the table may differ from its copy. TRUNCATE gives a table a new file. */
function writtenPages(log: WriteLog, table: PostgresTable, copy: PostgresCopy): Pages {
  const pages = table.file === copy.table.file ? log.pagesOf(table.file) : undefined;
  return pages !== undefined && pages.size <= maxListedPages ? pages : undefined;
}

/** Each row of which the table has more or fewer than the copy, with its positions in the table. */
function differences(table: PostgresTable, copy: PostgresCopy, pages: Pages): string {
  return `SELECT row, 2 * count(tid) - count(*) AS surplus, array_agg(tid) FILTER (WHERE tid IS NOT NULL) AS tids
    FROM (${liveRows(table, pages)} UNION ALL SELECT NULL, row FROM (${savedRows(copy, pages)}) saved) sides
    GROUP BY row HAVING 2 * count(tid) <> count(*)`;
}

export function rowComparer({ client, log }: Session): CompareRows<PostgresTable, PostgresCopy> {
  const read = async ({ columns }: PostgresTable, query: string, limit: number) => {
    const rows = await rowsOf(client, `${query} LIMIT ${limit}`);
    return changesFrom(
      rows.map(({ row, surplus }) => [parseRow(row ?? '', columns), Number(surplus)]),
      limit,
    );
  };
  return async ([table, copy], limit) => {
    if (table === undefined)
      return read(copy.table, `SELECT row, -1 AS surplus FROM (${savedRows(copy)}) saved`, limit);
    if (copy === undefined)
      return read(table, `SELECT row, 1 AS surplus FROM (${liveRows(table)}) live`, limit);
    const pages = writtenPages(log, table, copy);
    if (pages?.size === 0) return noChanges;
    const query = `SELECT row, surplus FROM (${differences(table, copy, pages)}) found ORDER BY tids, row`;
    return read(table, query, limit);
  };
}

/** Parses `(1,,"a ""b""")`. An empty field is NULL. */
function parseRow(text: string, columns: readonly string[]): DataRow {
  let start = 1;
  const nextField = (): string | null => {
    const isQuoted = text[start] === '"';
    let end = start;
    while (text[end] === '"') end = text.indexOf('"', end + 1) + 1;
    if (!isQuoted) end = text.indexOf(',', start);
    const field = text.slice(start, end);
    start = end + 1;
    return isQuoted ? field.slice(1, -1).replaceAll(/(["\\])\1/g, '$1') : field || null;
  };
  return Object.fromEntries(columns.map((column) => [column, nextField()]));
}

export type CopiedTable = readonly [table: PostgresTable, copy: PostgresCopy];

function writtenTables(log: WriteLog, tables: readonly CopiedTable[]): readonly CopiedTable[] {
  return tables.filter(([table, copy]) => writtenPages(log, table, copy)?.size !== 0);
}

/** Those that differ from their copies. */
export async function changedTables(
  { client, log }: Session,
  tables: readonly CopiedTable[],
): Promise<readonly CopiedTable[]> {
  const written = writtenTables(log, tables);
  if (written.length === 0) return [];
  const tests = written.map(([table, copy]) =>
    keepsOrder(copy)
      ? `ARRAY(SELECT row FROM (${liveRows(table)}) live ORDER BY tid) <> ARRAY(${savedRows(copy)})`
      : `EXISTS (${differences(table, copy, writtenPages(log, table, copy))})`,
  );
  const rows = await rowsOf(client, `SELECT unnest(ARRAY[${tests.join(', ')}]) AS differs`);
  return written.filter((_, index) => rows[index]?.['differs'] === 't');
}

export async function restoreTables(
  session: Session,
  tables: readonly CopiedTable[],
): Promise<void> {
  for (let first = 0; first < tables.length; first += tablesPerRequest) {
    const changed = await tablesToRestore(session, tables.slice(first, first + tablesPerRequest));
    await refill(
      session,
      changed.filter(([, copy]) => keepsOrder(copy)),
    );
    for (const large of changed.filter(([, copy]) => !keepsOrder(copy)))
      await patch(session, large);
  }
}

async function tablesToRestore(
  session: Session,
  tables: readonly CopiedTable[],
): Promise<readonly CopiedTable[]> {
  const written = writtenTables(session.log, tables);
  const isTiny =
    written.length <= maxUncomparedPages && written.every((one) => hasOnePage(session.log, one));
  return isTiny ? written : changedTables(session, written);
}

function keepsOrder({ rowCount }: PostgresCopy): boolean {
  return rowCount <= maxOrderedRows;
}

async function refill({ client, log }: Session, tables: readonly CopiedTable[]): Promise<void> {
  if (tables.length === 0) return;
  const sources = tables.map(([{ source }]) => source);
  await client.sendAhead(sources.map((source) => `DELETE FROM ONLY ${source}`).join(';'));
  // Truncation makes every session reopen the table. Without it, rows keep their order only within a page.
  const options = tables.every((one) => hasOnePage(log, one)) ? '(TRUNCATE false)' : '';
  await client.sendAhead(`VACUUM ${options} ${sources.join(', ')}`);
  const inserts = tables
    .filter(([, copy]) => copy.rowCount > 0)
    .map(([table, copy]) => insertion(table, savedRows(copy)));
  await client.query(inserts.join(';'));
}

function hasOnePage(log: WriteLog, [table, copy]: CopiedTable): boolean {
  const written = writtenPages(log, table, copy);
  return copy.pageCount <= 1 && written?.size === 1 && written.has(0);
}

async function patch({ client, log }: Session, [table, copy]: CopiedTable): Promise<void> {
  const found = `(${differences(table, copy, writtenPages(log, table, copy))}) found`;
  await client.query(`DELETE FROM ONLY ${table.source}
    WHERE ctid = ANY (ARRAY(SELECT unnest(tids[1:surplus::int]) FROM ${found}))`);
  await client.query(insertion(table, `SELECT row FROM ${found}, generate_series(1, -surplus)`));
}

function insertion({ source, stored }: PostgresTable, rows: string): string {
  const target = stored === '' ? source : `${source} (${stored}) OVERRIDING SYSTEM VALUE`;
  return `INSERT INTO ${target} SELECT ${stored} FROM unnest(ARRAY(${rows})::${source}[])`;
}
