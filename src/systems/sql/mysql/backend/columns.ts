/** Reads the catalogue. MariaDB opens each table for it, and so can wait for a schema change. */
import { partial, valueOf, type Known } from '../../../../base/domain/known.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { DatabaseInfo, Gap, Reader } from '../../backend/dialect.ts';
import { schemaChange } from '../../backend/migration-activity.ts';
import { describeSession } from '../../backend/session-snapshot.ts';
import { orUnknown, type Row } from '../../client/connection.ts';
import { readProcessList } from './activity.ts';
import { readPrivileges } from './grants.ts';
import { systemSchemas } from './syntax.ts';
import { isMariaDb } from './version.ts';

/** With this, MariaDB skips a locked table, and only adds a warning. */
export const noWait = 'SET STATEMENT lock_wait_timeout = 0 FOR';
const lockTimeout = '1205';

const hidden: Gap = {
  reason: 'lease tables may be hidden from this account',
  remedy: 'name the database in the URL, and grant SELECT on DATABASE.*',
};

export async function readColumns(
  reader: Reader,
  names: string,
  pattern: string,
): Promise<Known<readonly Row[]>> {
  const { connection, database, signal } = reader;
  const inSchemas = schemaCondition(database);
  const statement = `SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE, IS_NULLABLE FROM information_schema.COLUMNS
    JOIN (SELECT DISTINCT TABLE_NAME FROM information_schema.COLUMNS WHERE ${inSchemas}
      AND (LOWER(COLUMN_NAME) IN (${names}) OR LOWER(CONCAT(TABLE_NAME, ' ', COLUMN_NAME)) REGEXP '${pattern}')) t USING (TABLE_NAME)
    WHERE ${inSchemas} ORDER BY 1, 2, ORDINAL_POSITION`;
  const read = (prefix: string): Promise<Known<readonly Row[]>> =>
    orUnknown(connection.read(`${prefix} ${statement}`, signal));
  let columns = await read(isMariaDb(database) ? noWait : '');
  let gap: Gap | undefined;
  if (isMariaDb(database) && (await hasSkipped(reader))) {
    gap = await lockedTables(reader, inSchemas);
    // The change has ended meanwhile.
    if (gap === undefined) columns = await read('');
  }
  if (columns.kind !== 'known') return columns;
  if (!(await readPrivileges(reader))('database', 'SELECT', 'REFERENCES')) gap ??= hidden;
  return gap === undefined ? columns : partial(columns.value, gap.reason, gap.remedy);
}

async function hasSkipped({ connection, signal }: Reader): Promise<boolean> {
  return (await connection.read('SHOW WARNINGS', signal)).some(([, code]) => code === lockTimeout);
}

/** The names of tables are read without opening them. */
async function lockedTables(reader: Reader, inSchemas: string): Promise<Gap | undefined> {
  const { connection, signal } = reader;
  const names = async (view: string): Promise<readonly string[]> => {
    const statement = `${noWait} SELECT DISTINCT TABLE_NAME FROM information_schema.${view} WHERE ${inSchemas}`;
    return (await connection.read(statement, signal)).map(([name]) => String(name));
  };
  const all = await names('TABLES');
  const readable = new Set(await names('COLUMNS'));
  const locked = all.filter((name) => !readable.has(name));
  if (locked.length === 0 || !(await hasSkipped(reader))) return undefined;
  const sessions = valueOf(await orUnknown(readProcessList(reader, 'INFO IS NOT NULL'))) ?? [];
  const changing = sessions.find(({ details }) => {
    const statement = details['statement'] ?? '';
    return schemaChange.test(statement) && locked.some((name) => statement.includes(name));
  });
  return {
    reason: `table ${stringToText(locked.slice(0, 5).join(', '))} was not read: it is locked by ${changing === undefined ? 'a schema change' : describeSession(changing)}`,
    remedy: 'run the command again when that statement has ended',
  };
}

export function schemaCondition({ name }: DatabaseInfo): string {
  return `TABLE_SCHEMA ${name === '' ? `NOT IN ${systemSchemas}` : '= DATABASE()'}`;
}
