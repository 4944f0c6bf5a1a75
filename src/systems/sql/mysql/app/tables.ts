/** Lists the tables of every database of a temporary MySQL or MariaDB server. */
import type { DataRow } from '../../../../chaos/services/server-data.ts';
import { keyOrigins, type SendSql, type SqlTable } from '../../app/read-tables.ts';
import {
  hasCounter,
  isOwn,
  isPeriod,
  ownColumns,
  ownTables,
  quoted,
  source,
  sourceOf,
} from './catalog.ts';
import { groupBy } from '../../../../base/domain/group-by.ts';

export interface MysqlColumn {
  /** With its quotes. */
  readonly name: string;
  readonly type: string;
}

export interface MysqlTable extends SqlTable {
  /** Its name in a statement. */
  readonly source: string;
  /** Selects it in the information schema. */
  readonly filter: string;
  /** Without those of the period. */
  readonly columns: readonly MysqlColumn[];
  /** The select list for the comparison. `*` would omit invisible columns. */
  readonly fields: string;
  /** The columns that are not generated, without those of the period. */
  readonly stored: readonly string[];
  /** The start and the end of a row, if the table is system-versioned. */
  readonly period: readonly string[];
  /** The primary key, if single rows can be replaced by it. */
  readonly key: readonly string[];
  /** The events for which it has a trigger. */
  readonly triggers: readonly string[];
}

const nameOf = (prefix = ''): string =>
  `CONCAT_WS('.', NULLIF(${prefix}TABLE_SCHEMA, DATABASE()), ${prefix}TABLE_NAME)`;
const keyColumns = `FROM information_schema.KEY_COLUMN_USAGE WHERE ${isOwn('TABLE_SCHEMA')}`;
const column = quoted('COLUMN_NAME');
/** Bytes that are not text would lose their differences when they are decoded. */
const field = `IF(DATA_TYPE REGEXP 'binary|blob', REPLACE(
  'IF(CAST(CONVERT(? USING utf8mb4) AS BINARY) = ?, ?, CONCAT(''0x'', HEX(?))) AS ?', '?', ${column}), ${column})`;

const queries = {
  tables: `SELECT ${nameOf()} AS name, ${source} AS source, TABLE_TYPE AS kind, ENGINE AS engine,
      CONCAT('TABLE_SCHEMA = ', QUOTE(TABLE_SCHEMA), ' AND TABLE_NAME = ', QUOTE(TABLE_NAME)) AS filter
    ${ownTables} AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1`,
  columns: `SELECT ${source} AS source, ${column} AS name, DATA_TYPE AS type, COLUMN_TYPE AS declared,
      COLLATION_NAME AS sorting, ${field} AS field, ${isPeriod} AS period, COALESCE(GENERATION_EXPRESSION, '') AS expression
    ${ownColumns} ORDER BY ORDINAL_POSITION`,
  primaryKeys: `SELECT ${source} AS source, ${column} AS name, SUB_PART AS prefix FROM information_schema.STATISTICS
    WHERE ${isOwn('TABLE_SCHEMA')} AND INDEX_NAME = 'PRIMARY' ORDER BY SEQ_IN_INDEX`,
  triggers: `SELECT ${sourceOf('EVENT_OBJECT_SCHEMA', 'EVENT_OBJECT_TABLE')} AS source, EVENT_MANIPULATION AS event
    FROM information_schema.TRIGGERS WHERE ${isOwn('TRIGGER_SCHEMA')}`,
  keys: `SELECT ${nameOf()} AS name, COLUMN_NAME AS field, 1 AS drawn ${ownColumns} AND ${hasCounter}
    UNION ALL SELECT ${nameOf()}, MIN(COLUMN_NAME), 0 ${ownColumns} AND COLUMN_KEY = 'PRI' AND NOT ${isPeriod}
    GROUP BY TABLE_SCHEMA, TABLE_NAME
    HAVING COUNT(*) = 1 AND MIN(DATA_TYPE REGEXP '^(tiny|small|medium|big)?int$' AND NOT ${hasCounter})`,
  references: `SELECT ${nameOf()} AS name, COLUMN_NAME AS field, ${nameOf('REFERENCED_')} AS origin,
    REFERENCED_COLUMN_NAME AS origin_field ${keyColumns} AND REFERENCED_TABLE_NAME IS NOT NULL ORDER BY 1, 2, 3, 4`,
};

export async function listTables(send: SendSql): Promise<readonly MysqlTable[]> {
  const keys = keyOrigins(await send(queries.keys), await send(queries.references));
  const columns = bySource(await send(queries.columns));
  const primaryKeys = bySource(await send(queries.primaryKeys));
  const triggers = bySource(await send(queries.triggers));
  return (await send(queries.tables)).map((row) => {
    const [name, source] = [row['name'] ?? '', row['source'] ?? ''];
    const isVersioned = row['kind'] === 'SYSTEM VERSIONED';
    const own = columns(source).filter(({ period }) => period !== '1');
    const stored = valuesOf(
      own.filter(({ expression }) => expression === ''),
      'name',
    );
    // Other engines show the order in which the rows were written.
    const hasKey =
      row['engine'] === 'InnoDB' &&
      !isVersioned &&
      primaryKeys(source).every((part) => part['prefix'] === null);
    const key = hasKey ? valuesOf(primaryKeys(source), 'name') : [];
    return {
      id: JSON.stringify([source, columns(source), key, isVersioned]),
      name,
      keys: keys.get(name) ?? {},
      source,
      filter: row['filter'] ?? '',
      columns: own.map((one) => ({ name: one['name'] ?? '', type: one['type'] ?? '' })),
      fields: valuesOf(own, 'field').join(', '),
      stored,
      period: isVersioned ? periodOf(columns(source)) : [],
      key,
      triggers: valuesOf(triggers(source), 'event'),
    };
  });
}

export async function listSequences(send: SendSql): Promise<readonly string[]> {
  return valuesOf(
    await send(`SELECT ${source} AS source ${ownTables} AND TABLE_TYPE = 'SEQUENCE' ORDER BY 1`),
    'source',
  );
}

/** The catalog omits the columns of a period that the table does not declare. */
function periodOf(columns: readonly DataRow[]): readonly string[] {
  return ['ROW START', 'ROW END'].map(
    (role) =>
      columns.find(({ expression }) => expression === role)?.['name'] ?? role.replace(' ', '_'),
  );
}

export function valuesOf(rows: readonly DataRow[], field: string): readonly string[] {
  return rows.map((row) => row[field] ?? '');
}

function bySource(rows: readonly DataRow[]): (source: string) => readonly DataRow[] {
  const groups = groupBy(rows, (row) => row['source']);
  return (source) => groups.get(source) ?? [];
}
