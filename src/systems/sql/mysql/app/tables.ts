/** Reads the tables of every database of a temporary MySQL or MariaDB server. */
import type { DataTable } from '../../../../app-test/servers/server-data.ts';
import { readTables, type CatalogQueries, type SendSql } from '../../app/read-tables.ts';
import { hasCounter, isOwn, isPeriod, ownColumns, ownTables, quoted, source } from './catalog.ts';

const nameOf = (prefix = ''): string =>
  `CONCAT_WS('.', NULLIF(${prefix}TABLE_SCHEMA, DATABASE()), ${prefix}TABLE_NAME)`;
const keyColumns = `FROM information_schema.KEY_COLUMN_USAGE WHERE ${isOwn('TABLE_SCHEMA')}`;
const column = quoted('COLUMN_NAME');
/** Bytes that are not text would lose their differences when they are decoded. */
const field = `IF(DATA_TYPE REGEXP 'binary|blob', REPLACE(
  'IF(CAST(CONVERT(? USING utf8mb4) AS BINARY) = ?, ?, CONCAT(''0x'', HEX(?))) AS ?', '?', ${column}), ${column})`;

const catalogQueries: CatalogQueries = {
  // `*` would omit invisible columns.
  tables: `SELECT name, CONCAT('SELECT ', fields, ' FROM ', source) AS query FROM (
      SELECT ${nameOf()} AS name, ${source} AS source,
        GROUP_CONCAT(${field} ORDER BY ORDINAL_POSITION) AS fields
      ${ownColumns} AND NOT ${isPeriod} GROUP BY TABLE_SCHEMA, TABLE_NAME) t
    WHERE source IN (SELECT ${source} ${ownTables} AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED'))
    ORDER BY 1`,
  keys: `SELECT ${nameOf()} AS name, COLUMN_NAME AS field, 1 AS drawn ${ownColumns} AND ${hasCounter}
    UNION ALL SELECT ${nameOf()}, MIN(COLUMN_NAME), 0 ${ownColumns} AND COLUMN_KEY = 'PRI' AND NOT ${isPeriod}
    GROUP BY TABLE_SCHEMA, TABLE_NAME
    HAVING COUNT(*) = 1 AND MIN(DATA_TYPE REGEXP '^(tiny|small|medium|big)?int$' AND NOT ${hasCounter})`,
  references: `SELECT ${nameOf()} AS name, COLUMN_NAME AS field, ${nameOf('REFERENCED_')} AS origin,
    REFERENCED_COLUMN_NAME AS origin_field ${keyColumns} AND REFERENCED_TABLE_NAME IS NOT NULL ORDER BY 1, 2, 3, 4`,
};

export async function readMysqlTables(
  send: SendSql,
  maxRows: number,
  isIgnored: (name: string) => boolean,
): Promise<readonly DataTable[]> {
  await send('SET group_concat_max_len = 1048576');
  return readTables(send, catalogQueries, maxRows, isIgnored);
}
