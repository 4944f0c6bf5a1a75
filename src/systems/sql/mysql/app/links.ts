/** Reads from the information schema what a statement can reach beyond the tables that it names. */
import type { SchemaLinks } from '../../../../chaos/services/schema-links.ts';
import type { SqlAccess } from '../../../../chaos/services/services.ts';
import { tableLinksOf } from '../../app/table-links.ts';
import { isOwn, ownColumns, ownTables } from './catalog.ts';

/** They are not joined with UNION, because their collations differ. */
const queries = [
  `SELECT TABLE_NAME AS name,
    IF(TABLE_TYPE = 'VIEW' OR ENGINE IN ('MRG_MyISAM', 'FEDERATED'), 'reads-more', 'plain') AS fact ${ownTables}`,
  `SELECT EVENT_OBJECT_TABLE AS name, 'writes-more' AS fact FROM information_schema.TRIGGERS
    WHERE ${isOwn('TRIGGER_SCHEMA')}`,
  `SELECT r.TABLE_NAME AS name, r.REFERENCED_TABLE_NAME AS parent, k.REFERENCED_COLUMN_NAME AS referred,
    IF(UPDATE_RULE IN ('RESTRICT', 'NO ACTION') AND DELETE_RULE IN ('RESTRICT', 'NO ACTION'), 'refers', 'cascades') AS fact
    FROM information_schema.REFERENTIAL_CONSTRAINTS r JOIN information_schema.KEY_COLUMN_USAGE k
      USING (CONSTRAINT_SCHEMA, CONSTRAINT_NAME, TABLE_NAME)
    WHERE ${isOwn('r.CONSTRAINT_SCHEMA')} AND k.REFERENCED_COLUMN_NAME IS NOT NULL`,
  `SELECT TABLE_NAME AS name, COLUMN_NAME AS referred, 'unique' AS fact FROM information_schema.STATISTICS
    WHERE ${isOwn('TABLE_SCHEMA')} AND NON_UNIQUE = 0`,
  `SELECT TABLE_NAME AS name, MIN(COLUMN_NAME) AS referred, 'key' AS fact ${ownColumns} AND COLUMN_KEY = 'PRI'
    GROUP BY TABLE_SCHEMA, TABLE_NAME
    HAVING COUNT(*) = 1 AND MIN(DATA_TYPE) IN ('smallint', 'mediumint', 'int', 'bigint')`,
];
const derivedColumns = `SELECT LOWER(TABLE_NAME) AS name, LOWER(COLUMN_NAME) AS derived ${ownColumns}
  AND (LOWER(EXTRA) LIKE '%generated%' OR LOWER(EXTRA) LIKE '%on update%')`;
const withoutTransactions = `SELECT 1 ${ownTables} AND ENGINE <> 'InnoDB' LIMIT 1`;
const isolation = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('tx_isolation', 'transaction_isolation')
  AND Value IN ('READ-COMMITTED', 'REPEATABLE-READ')`;
const routines = `SELECT LOWER(ROUTINE_NAME) AS name FROM information_schema.ROUTINES
  WHERE ${isOwn('ROUTINE_SCHEMA')}`;
const statefulBuiltIn = /_locks?$|^(?:next|last|set)val$|^uuid_short$/;

export async function readMysqlLinks(query: SqlAccess['query']): Promise<SchemaLinks> {
  const rows = (await Promise.all(queries.map(query))).flat();
  const functions = new Set((await query(routines)).map(({ name }) => name));
  const tables = tableLinksOf(rows);
  for (const { name, derived } of await query(derivedColumns)) {
    const { referredColumns, uniqueColumns } = tables.get(name ?? '') ?? {};
    for (const columns of [referredColumns, uniqueColumns])
      if (columns?.has(derived ?? '') === true) columns.add('*');
  }
  return {
    tables,
    isStateful: (name) => functions.has(name) || statefulBuiltIn.test(name),
    isolatesWrites:
      (await query(withoutTransactions)).length === 0 && (await query(isolation)).length > 0,
  };
}
