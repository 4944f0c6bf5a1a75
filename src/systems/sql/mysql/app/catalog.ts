/** Parts of queries on the information schema of a temporary MySQL or MariaDB server. */
import { systemSchemas } from '../backend/syntax.ts';

export const reservedDatabase = /^(?:mysql|sys|(?:information|performance)_schema)$/i;
export const isOwn = (schema: string): string => `${schema} NOT IN ${systemSchemas}`;
export const quoted = (name: string): string =>
  `CONCAT('\`', REPLACE(${name}, '\`', '\`\`'), '\`')`;
/** The name of a table in a statement. It stays the same if the selected database takes another name. */
export const sourceOf = (schema: string, table: string): string =>
  `CONCAT_WS('.', ${quoted(`NULLIF(${schema}, DATABASE())`)}, ${quoted(table)})`;
export const source = sourceOf('TABLE_SCHEMA', 'TABLE_NAME');
export const ownTables = `FROM information_schema.TABLES WHERE ${isOwn('TABLE_SCHEMA')}`;
export const ownColumns = `FROM information_schema.COLUMNS WHERE ${isOwn('TABLE_SCHEMA')}`;
export const hasCounter = "EXTRA LIKE '%auto_increment%'";
/** The columns that hold the period of a row in a system-versioned table. */
export const isPeriod = "(COALESCE(GENERATION_EXPRESSION, '') IN ('ROW START', 'ROW END'))";
/** A snapshot copies the tables into the schema `mysql`, which the program does not touch. */
export const copyPrefix = 'fencepost_';
