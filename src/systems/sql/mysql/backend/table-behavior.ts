/** Reads what is attached to a table. information_schema silently omits what the account may not see. */
import { groupBy } from '../../../../base/domain/group-by.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { Reader } from '../../backend/dialect.ts';
import type {
  IncomingKey,
  ReferentialAction,
  TableBehavior,
} from '../../backend/effects/table-behavior.ts';
import { orUnknown, type Row } from '../../client/connection.ts';
import { noWait } from './columns.ts';
import { readPrivileges } from './grants.ts';
import { syntax } from './syntax.ts';
import { isMariaDb } from './version.ts';

const tableTypes: Readonly<Record<string, TableBehavior['type']>> = {
  VIEW: 'view',
  'SYSTEM VERSIONED': 'versioned',
};

export async function readBehavior(reader: Reader, tableSql: string): Promise<TableBehavior> {
  const [schema = '', table = ''] = [...tableSql.matchAll(/`((?:[^`]|``)*)`/g)].map(
    ([, name = '']) => name.replaceAll('``', '`'),
  );
  const read = (query: string): Promise<readonly Row[]> =>
    reader.connection.read(query, reader.signal);
  const isTable = `TABLE_SCHEMA = ${syntax.literal(schema)} AND TABLE_NAME = ${syntax.literal(table)}`;
  const [[type, engine] = []] = await read(
    `SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE ${isTable}`,
  );
  const columns = await read(
    `SELECT COLUMN_NAME, NULLIF(GENERATION_EXPRESSION, ''), EXTRA, CHARACTER_MAXIMUM_LENGTH
    FROM information_schema.COLUMNS WHERE ${isTable} ORDER BY ORDINAL_POSITION`,
  );
  const triggers = await read(
    `SELECT TRIGGER_NAME, EVENT_MANIPULATION, ACTION_STATEMENT FROM information_schema.TRIGGERS
    WHERE EVENT_OBJECT_SCHEMA = ${syntax.literal(schema)} AND EVENT_OBJECT_TABLE = ${syntax.literal(table)} ORDER BY 1`,
  );
  const allKeys = await readInnoDbKeys(reader, schema, table);
  const keys = allKeys ?? (await readVisibleKeys(reader, schema, table));
  return {
    type: tableTypes[String(type)] ?? 'table',
    columns: columns.map(([name, expression = null, extra, maxChars]) => ({
      name: String(name),
      sql: syntax.quote(String(name)),
      expression,
      isAutoUpdated: /on update/i.test(extra ?? ''),
      maxChars: maxChars === null ? undefined : Number(maxChars),
    })),
    hooks: triggers.map(([name, event, source]) => ({
      kind: 'trigger',
      name: String(name),
      event: String(event),
      columns: [],
      isPerStatement: false,
      source: source ?? '',
    })),
    keys: [...groupBy(keys, (row) => JSON.stringify(row.slice(0, 3))).values()].map((rows) =>
      toKey(rows, tableSql, reader.database.schema),
    ),
    hooksGap: await triggersGap(reader, schema, tableSql, engine ?? ''),
    keysGap:
      allKeys === undefined
        ? 'the server shows only those of tables that this account may use (grant PROCESS)'
        : undefined,
    cascadesRunHooks: false,
  };
}

async function triggersGap(
  reader: Reader,
  schema: string,
  tableSql: string,
  engine: string,
): Promise<string | undefined> {
  if (/^(?:federated|spider|connect|mrg_)/i.test(engine))
    return `its engine, ${engine}, writes to other tables`;
  const database = { ...reader.database, name: schema };
  const hasPrivilege = await readPrivileges({ ...reader, database }, tableSql);
  return hasPrivilege('table', 'TRIGGER') ? undefined : 'this account lacks the TRIGGER privilege';
}

/** InnoDB's dictionary has the foreign keys of every database. Undefined without PROCESS. */
async function readInnoDbKeys(
  { connection, database, signal }: Reader,
  schema: string,
  table: string,
): Promise<readonly Row[] | undefined> {
  // The dictionary has file names, whose encoding is simple only for ASCII.
  if (/[^ -~]/.test(schema + table)) return undefined;
  const encode = (name: string): string =>
    name.replace(/\W/g, (char) => `@${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const decode = (name: string): string =>
    name.replace(/@([\da-f]{4})/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  const hasOldNames = isMariaDb(database) || database.version.startsWith('MySQL 5.');
  const view = `information_schema.INNODB_${hasOldNames ? 'SYS_' : ''}FOREIGN`;
  const names = [`${schema}/${table}`, `${encode(schema)}/${encode(table)}`];
  const rows = await orUnknown(
    connection.read(
      `SELECT f.FOR_NAME, f.ID, c.FOR_COL_NAME, c.REF_COL_NAME,
        CASE WHEN f.TYPE & 1 THEN 'CASCADE' WHEN f.TYPE & 2 THEN 'SET NULL' ELSE 'RESTRICT' END,
        CASE WHEN f.TYPE & 4 THEN 'CASCADE' WHEN f.TYPE & 8 THEN 'SET NULL' ELSE 'RESTRICT' END
      FROM ${view} f JOIN ${view}_COLS c ON CAST(c.ID AS BINARY) = CAST(f.ID AS BINARY)
      WHERE f.REF_NAME IN (${names.map((name) => syntax.literal(name)).join(', ')}) ORDER BY 1, 2, c.POS`,
      signal,
    ),
  );
  return valueOf(rows)?.map(([path, ...rest]) => {
    const [childSchema = '', ...child] = String(path).split('/');
    return [decode(childSchema), decode(child.join('/')), ...rest];
  });
}

/** MariaDB opens each table for this, and hides the actions from an account that can only read it. */
function readVisibleKeys(
  { connection, database, signal }: Reader,
  schema: string,
  table: string,
): Promise<readonly Row[]> {
  return connection.read(
    `${isMariaDb(database) ? noWait : ''}
    SELECT k.TABLE_SCHEMA, k.TABLE_NAME, k.CONSTRAINT_NAME, k.COLUMN_NAME, k.REFERENCED_COLUMN_NAME, r.DELETE_RULE, r.UPDATE_RULE
    FROM information_schema.KEY_COLUMN_USAGE k LEFT JOIN information_schema.REFERENTIAL_CONSTRAINTS r
      ON r.CONSTRAINT_SCHEMA = k.CONSTRAINT_SCHEMA AND r.CONSTRAINT_NAME = k.CONSTRAINT_NAME AND r.TABLE_NAME = k.TABLE_NAME
    WHERE k.REFERENCED_TABLE_SCHEMA = ${syntax.literal(schema)} AND k.REFERENCED_TABLE_NAME = ${syntax.literal(table)}
    ORDER BY 1, 2, 3, k.ORDINAL_POSITION`,
    signal,
  );
}

/** @param rows schema, table, constraint, column, referenced column and both actions, for each column */
function toKey(rows: readonly Row[], parentSql: string, defaultSchema: string): IncomingKey {
  const [first = []] = rows;
  const [schema, name] = [String(first[0]), String(first[1])];
  return {
    child: {
      name: stringToText(schema === defaultSchema ? name : `${schema}.${name}`),
      sql: `${syntax.quote(schema)}.${syntax.quote(name)}`,
    },
    columns: rows.map((row) => syntax.quote(String(row[3]))),
    parentSql,
    parentColumns: rows.map((row) => syntax.quote(String(row[4]))),
    onDelete: toAction(first[5] ?? null),
    onUpdate: toAction(first[6] ?? null),
  };
}

function toAction(rule: string | null): ReferentialAction {
  if (rule === null) return 'unknown';
  return rule === 'CASCADE' || rule === 'SET NULL' ? rule : 'RESTRICT';
}
