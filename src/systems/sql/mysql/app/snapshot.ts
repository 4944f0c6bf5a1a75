/** Saves the rows and counters of a temporary MySQL or MariaDB server. Any other change invalidates the snapshot. */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { DataRow } from '../../../../app-test/servers/server-data.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { copyPrefix, isOwn, isPeriod, ownColumns, ownTables, quoted, source } from './catalog.ts';
import { readCounters } from './counters.ts';

const relations = `SELECT ${source} AS source, TABLE_TYPE AS kind ${ownTables} AND TABLE_TYPE <> 'VIEW' ORDER BY 1`;
const storedColumns = `SELECT ${source} AS source, ${quoted('COLUMN_NAME')} AS name, ${isPeriod} AS period
  ${ownColumns} AND (COALESCE(GENERATION_EXPRESSION, '') = '' OR ${isPeriod})`;
const accountTables = `SELECT ${source} AS source FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'mysql'
  AND TABLE_TYPE = 'BASE TABLE' AND TABLE_NAME REGEXP 'priv|role|grants|^(user|db|servers|func|plugin)$' ORDER BY 1`;
const otherObjects = [
  'SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA',
  `TABLE_SCHEMA, TABLE_NAME, VIEW_DEFINITION FROM information_schema.VIEWS WHERE ${isOwn('TABLE_SCHEMA')}`,
  `TRIGGER_SCHEMA, TRIGGER_NAME, CREATED FROM information_schema.TRIGGERS WHERE ${isOwn('TRIGGER_SCHEMA')}`,
  `ROUTINE_SCHEMA, SPECIFIC_NAME, LAST_ALTERED, ROUTINE_DEFINITION FROM information_schema.ROUTINES WHERE ${isOwn('ROUTINE_SCHEMA')}`,
  'EVENT_SCHEMA, EVENT_NAME, STATUS, LAST_ALTERED, EVENT_DEFINITION FROM information_schema.EVENTS',
].map((rest) => `SELECT ${rest} ORDER BY 1, 2`);
/** The rows are copied as they are, in any order, with their history. */
const copying = `SET autocommit = 1, foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO', time_zone = '+00:00'
  /*M!101100 , system_versioning_insert_history = 1, system_versioning_alter_history = KEEP */`;

interface SavedTable {
  readonly source: string;
  readonly isVersioned: boolean;
  readonly columns: string;
  readonly copy: string;
}

/** Both are by the name of a table or sequence. */
interface Contents {
  readonly checksums: ReadonlyMap<string, string>;
  readonly counters: ReadonlyMap<string, string>;
}

export interface Snapshot {
  readonly schema: string;
  readonly tables: readonly SavedTable[];
  readonly contents: Contents;
}

export async function saveSnapshot(send: SendSql): Promise<Snapshot> {
  await send(copying);
  const prefix = `mysql.${copyPrefix}${randomBytes(4).toString('hex')}_`;
  const stored = await send(storedColumns);
  const tables: SavedTable[] = [];
  for (const row of await send(relations)) {
    if (row['kind'] === 'SEQUENCE') continue;
    const source = row['source'] ?? '';
    const isVersioned = row['kind'] === 'SYSTEM VERSIONED';
    const own = stored.filter((column) => column['source'] === source);
    const columns = columnList(own, isVersioned);
    const copy = `${prefix}${tables.length}`;
    const history = isVersioned ? 'FOR SYSTEM_TIME ALL' : '';
    await send(`CREATE TABLE ${copy} AS SELECT ${columns} FROM ${source} ${history}`);
    tables.push({ source, isVersioned, columns, copy });
  }
  return { schema: await readSchema(send), tables, contents: await readContents(send, tables) };
}

/** The catalog omits the columns of a period that the table does not declare. */
function columnList(columns: readonly DataRow[], isVersioned: boolean): string {
  const isImplicit = isVersioned && !columns.some(({ period }) => period === '1');
  const implicit = isImplicit ? ['row_start', 'row_end'] : [];
  return [...columns.map(({ name }) => name), ...implicit].join(', ');
}

async function readSchema(send: SendSql): Promise<string> {
  const parts: unknown[] = [];
  for (const { source, kind } of await send(relations)) {
    const type = kind === 'SEQUENCE' ? kind : 'TABLE';
    const [row = {}] = await send(`SHOW CREATE ${type} ${source ?? ''}`);
    const definition = Object.values(row)[1];
    parts.push(source, definition?.replace(/ AUTO_INCREMENT=\d+/, ''));
  }
  for (const query of otherObjects) parts.push(await send(query));
  const accounts = (await send(accountTables)).map(({ source }) => source ?? '');
  return JSON.stringify([parts, [...(await checksumsOf(send, accounts))]]);
}

async function checksumsOf(
  send: SendSql,
  sources: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const rows = sources.length === 0 ? [] : await send(`CHECKSUM TABLE ${sources.join(', ')}`);
  return new Map(sources.map((one, index) => [one, rows[index]?.['Checksum'] ?? '']));
}

async function readContents(send: SendSql, tables: readonly SavedTable[]): Promise<Contents> {
  const sources = tables.map(({ source }) => source);
  return { checksums: await checksumsOf(send, sources), counters: await readCounters(send) };
}

export async function restoreSnapshot(send: SendSql, saved: Snapshot): Promise<boolean> {
  await send(copying);
  if ((await readSchema(send)) !== saved.schema) return false;
  const { checksums, counters } = saved.contents;
  const now = await readContents(send, saved.tables);
  if (isDeepStrictEqual(now, saved.contents)) return true;
  const hasMoved = (name: string): boolean => now.counters.get(name) !== counters.get(name);
  for (const table of saved.tables) {
    const { source } = table;
    if (now.checksums.get(source) !== checksums.get(source) || hasMoved(source))
      await restoreTable(send, table, counters.get(source));
  }
  for (const [name, next] of counters) {
    if (!checksums.has(name) && hasMoved(name))
      await send(`ALTER SEQUENCE ${name} RESTART WITH ${next}`);
  }
  // Triggers cannot be disabled. One may have changed a row.
  return isDeepStrictEqual(await readContents(send, saved.tables), saved.contents);
}

async function restoreTable(
  send: SendSql,
  { source, isVersioned, columns, copy }: SavedTable,
  next: string | undefined,
): Promise<void> {
  const emptying = isVersioned ? ['DELETE FROM', 'DELETE HISTORY FROM'] : ['TRUNCATE TABLE'];
  for (const verb of emptying) await send(`${verb} ${source}`);
  await send(`INSERT INTO ${source} (${columns}) SELECT ${columns} FROM ${copy}`);
  if (next !== undefined) await send(`ALTER TABLE ${source} AUTO_INCREMENT = ${next}`);
}
