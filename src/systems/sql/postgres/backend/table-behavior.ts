/** Reads what is attached to a table, its partitions and its child tables. */
import { stringToText } from '../../../../base/domain/text.ts';
import type { Reader } from '../../backend/dialect.ts';
import type {
  IncomingKey,
  ReferentialAction,
  TableBehavior,
  TableHook,
} from '../../backend/effects/table-behavior.ts';
import type { Row } from '../../client/connection.ts';
import { escapeIdentifier, escapeLiteral } from '../client/connection.ts';

const actions: Readonly<Record<string, ReferentialAction>> = {
  c: 'CASCADE',
  n: 'SET NULL',
  d: 'SET DEFAULT',
};

/** A JSON array of the names of these column numbers. */
function columnNames(table: string, numbers: string): string {
  return `(SELECT json_agg(attname ORDER BY place)::text FROM unnest(${numbers}) WITH ORDINALITY u (number, place)
    JOIN pg_attribute ON attrelid = ${table} AND attnum = number)`;
}

function quotedNames(json: string | null | undefined): readonly string[] {
  return (JSON.parse(json ?? '[]') as string[]).map((name) => escapeIdentifier(name));
}

export async function readBehavior(reader: Reader, tableSql: string): Promise<TableBehavior> {
  const table = `${escapeLiteral(tableSql)}::regclass::oid`;
  const read = (query: string): Promise<readonly Row[]> =>
    reader.connection.read(
      `SET LOCAL jit = off; WITH RECURSIVE family (member) AS
        (SELECT ${table} UNION SELECT inhrelid FROM pg_inherits JOIN family ON inhparent = member) ${query}`,
      reader.signal,
    );
  const members = await read(
    `SELECT DISTINCT relkind, relispartition FROM family JOIN pg_class ON oid = member WHERE oid <> ${table}`,
  );
  // A column of a partition key, also one in an expression, depends on its own table.
  const columns = await read(
    `SELECT attname, CASE WHEN attgenerated <> '' THEN pg_get_expr(adbin, adrelid) END,
      attname IN (SELECT k.attname FROM family JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = member AND refobjid = member
        JOIN pg_attribute k ON k.attrelid = member AND k.attnum = objsubid WHERE deptype = 'i' AND refobjsubid = 0)
    FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = ${table} AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
  );
  const hooks = await read(
    `SELECT 'trigger', tgname, event, ${columnNames('tgrelid', 'tgattr::int2[]')}, tgtype & 1 = 0, prosrc
    FROM family JOIN pg_trigger ON tgrelid = member JOIN pg_proc p ON p.oid = tgfoid
      JOIN (VALUES (4, 'INSERT'), (8, 'DELETE'), (16, 'UPDATE')) e (flag, event) ON tgtype & flag <> 0
    WHERE tgenabled <> 'D' AND NOT (tgisinternal AND pronamespace = 'pg_catalog'::regnamespace)
    UNION SELECT 'rule', rulename, CASE ev_type WHEN '2' THEN 'UPDATE' WHEN '3' THEN 'INSERT' WHEN '4' THEN 'DELETE' END,
      NULL, TRUE, pg_get_ruledef(oid)
    FROM pg_rewrite WHERE ev_class = ${table} AND ev_enabled <> 'D' ORDER BY 2, 3`,
  );
  // Each partition has a copy of the foreign keys of its parent.
  const keys = await read(
    `SELECT n.nspname, c.relname, ${columnNames('conrelid', 'conkey')}, confrelid::regclass::text, ${columnNames('confrelid', 'confkey')},
      confdeltype, confupdtype, confrelid <> ${table} OR current_setting('server_version_num')::int < 150000
    FROM family JOIN pg_constraint k ON confrelid = member JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE NOT EXISTS (SELECT FROM pg_constraint p JOIN family ON p.confrelid = member WHERE p.oid = k.conparentid) ORDER BY 1, 2, 3`,
  );
  return {
    type: members.some(([, isPartition]) => isPartition === 'f') ? 'inherited' : 'table',
    columns: columns.map(([name, expression = null, isPartitionKey]) => ({
      name: String(name),
      sql: escapeIdentifier(String(name)),
      expression,
      isPartitionKey: isPartitionKey === 't',
    })),
    hooks: hooks.map(toHook),
    keys: keys.map((row) => toKey(row, reader.database.schema)),
    hooksGap: members.some(([kind]) => kind === 'f')
      ? 'a part of the table is on another server'
      : undefined,
    cascadesRunHooks: true,
  };
}

function toHook([kind, name, event, columns, isPerStatement, source]: Row): TableHook {
  return {
    kind: kind === 'rule' ? 'rule' : 'trigger',
    name: String(name),
    event: String(event),
    columns: quotedNames(columns),
    isPerStatement: isPerStatement === 't',
    source: source ?? '',
  };
}

function toKey(row: Row, defaultSchema: string): IncomingKey {
  const [schema, name] = [String(row[0]), String(row[1])];
  const [columns, parentSql, parentColumns, onDelete, onUpdate, deletesOnMove] = row.slice(2);
  return {
    child: {
      name: stringToText(schema === defaultSchema ? name : `${schema}.${name}`),
      sql: `${escapeIdentifier(schema)}.${escapeIdentifier(name)}`,
    },
    columns: quotedNames(columns),
    parentSql: String(parentSql),
    parentColumns: quotedNames(parentColumns),
    onDelete: actions[String(onDelete)] ?? 'RESTRICT',
    onUpdate: actions[String(onUpdate)] ?? 'RESTRICT',
    deletesOnMove: deletesOnMove === 't',
  };
}
