/** Reads from the information schema what a statement can reach beyond the tables that it names. */
import type { SchemaLinks } from '../../../../app-test/servers/schema-links.ts';
import type { SqlAccess } from '../../../../app-test/servers/services.ts';
import { tableLinksOf } from '../../app/table-links.ts';
import { isOwn, ownTables } from './catalog.ts';

/** They are not joined with UNION, because their collations differ. */
const queries = [
  `SELECT TABLE_NAME AS name,
    IF(TABLE_TYPE = 'VIEW' OR ENGINE IN ('MRG_MyISAM', 'FEDERATED'), 'reads-more', 'plain') AS fact ${ownTables}`,
  `SELECT EVENT_OBJECT_TABLE AS name, 'writes-more' AS fact FROM information_schema.TRIGGERS
    WHERE ${isOwn('TRIGGER_SCHEMA')}`,
  `SELECT TABLE_NAME AS name, REFERENCED_TABLE_NAME AS parent,
    IF(UPDATE_RULE IN ('RESTRICT', 'NO ACTION') AND DELETE_RULE IN ('RESTRICT', 'NO ACTION'), 'refers', 'cascades') AS fact
    FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE ${isOwn('CONSTRAINT_SCHEMA')}`,
];
const routines = `SELECT LOWER(ROUTINE_NAME) AS name FROM information_schema.ROUTINES
  WHERE ${isOwn('ROUTINE_SCHEMA')}`;
const statefulBuiltIn = /_locks?$|^(?:next|last|set)val$|^uuid_short$/;

export async function readMysqlLinks(query: SqlAccess['query']): Promise<SchemaLinks> {
  const rows = (await Promise.all(queries.map(query))).flat();
  const functions = new Set((await query(routines)).map(({ name }) => name));
  return {
    tables: tableLinksOf(rows),
    isStateful: (name) => functions.has(name) || statefulBuiltIn.test(name),
    // A read may be dirty or take locks, and a table may have no transactions.
    isolatesWrites: false,
  };
}
