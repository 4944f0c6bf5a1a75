/** Reads every stored value of a database, without any of fencepost's code. */
import type { Session, SqlSystem } from './database.ts';

export interface DumpedRow {
  /** Where it is stored: a partition or child table is not its parent. */
  readonly table: string;
  readonly cells: Readonly<Record<string, unknown>>;
}

export async function dumpDatabase(session: Session, system: SqlSystem): Promise<DumpedRow[]> {
  const rows = await (system === 'postgres' ? dumpPostgres(session) : dumpMysql(session));
  return rows.sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
}

async function dumpPostgres(session: Session) {
  const tables = await session.query(
    `SELECT c.oid::regclass::text, string_agg(format('%I::text', attname), ', ' ORDER BY attnum)
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0
    WHERE relkind = 'r' AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema') GROUP BY 1`,
  );
  const dump: DumpedRow[] = [];
  for (const [table = '', list] of tables.rows as string[][])
    dump.push(...(await readTable(session, table, `SELECT ${list} FROM ONLY ${table}`)));
  return dump;
}

/** The current database and `archive`, with the history of system-versioned tables. */
async function dumpMysql(session: Session) {
  const tables = await session.query(
    `SELECT IF(TABLE_SCHEMA = DATABASE(), TABLE_NAME, CONCAT(TABLE_SCHEMA, '.', TABLE_NAME)), TABLE_TYPE
    FROM information_schema.TABLES WHERE TABLE_SCHEMA IN (DATABASE(), 'archive') AND TABLE_TYPE <> 'VIEW'`,
  );
  const dump: DumpedRow[] = [];
  for (const [table = '', type] of tables.rows as string[][]) {
    const columns = (await session.query(`SHOW COLUMNS FROM ${table}`)).rows.map((row) =>
      row.map(String),
    );
    const list = columns
      .map(([name = '', columnType = '']) => `${exactValue(name, columnType)} AS ${name}`)
      .join(', ');
    const query = `SELECT ${list} FROM ${table}`;
    dump.push(...(await readTable(session, table, query)));
    if (type === 'SYSTEM VERSIONED')
      dump.push(
        ...(await readTable(
          session,
          'history',
          `${query} FOR SYSTEM_TIME ALL WHERE ROW_END <= NOW(6)`,
        )),
      );
  }
  return dump;
}

function exactValue(name: string, type: string) {
  if (type.startsWith('varchar')) return name;
  return type.startsWith('float') ? `CAST(${name} AS DOUBLE)` : `HEX(CAST(${name} AS BINARY))`;
}

async function readTable({ query }: Session, table: string, statement: string) {
  const { rows, columns = [] } = await query(statement);
  return rows.map((row) => ({
    table,
    cells: Object.fromEntries(columns.map((name, at) => [name, row[at]])),
  }));
}

/** The rows of `dump` that `other` lacks. */
export function missingFrom(other: readonly DumpedRow[], dump: readonly DumpedRow[]) {
  const remaining = other.map((row) => JSON.stringify(row));
  return dump.filter((row) => {
    const at = remaining.indexOf(JSON.stringify(row));
    if (at !== -1) remaining.splice(at, 1);
    return at === -1;
  });
}
