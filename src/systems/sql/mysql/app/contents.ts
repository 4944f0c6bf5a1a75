/** Counts the rows that an account can change on the user's MySQL or MariaDB server. */
import {
  countWithinMs,
  type DatabaseContents,
  type RecordCount,
} from '../../../../chaos/services/server-contents.ts';
import { countDatabases, countRows, maxDatabases, maxTables } from '../../app/contents.ts';
import { ownTableComment } from '../../app/own-tables.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { syntax } from '../backend/syntax.ts';
import type { Sessions } from '../client/sessions.ts';
import { source } from './catalog.ts';

/** Those on which the account has a privilege. The omitted ones belong to the server. */
const databasesQuery = `SELECT SCHEMA_NAME AS name, CAST(SCHEMA_NAME AS BINARY) = CAST(DATABASE() AS BINARY) AS is_current
  FROM information_schema.SCHEMATA
  WHERE SCHEMA_NAME NOT IN ('sys', 'information_schema', 'performance_schema')
    AND (SCHEMA_NAME <> 'mysql' OR DATABASE() = 'mysql')
  ORDER BY 2 DESC LIMIT ${maxDatabases}`;

export async function mysqlContents(
  { withSession }: Pick<Sessions, 'withSession'>,
  isMariaDb: boolean,
): Promise<readonly DatabaseContents[]> {
  const timeLimit = isMariaDb
    ? `max_statement_time = ${countWithinMs / 1000}`
    : `max_execution_time = ${countWithinMs}`;
  const grants = await withSession((send) => send('SHOW GRANTS'));
  const lines = grants.flatMap((row) => Object.values(row).join());
  const databases = (await withSession((send) => send(databasesQuery)))
    .map((row) => ({ database: row['name'] ?? '', isSelected: row['is_current'] === '1' }))
    .filter(
      ({ database, isSelected }) => isSelected || lines.some((one) => mayWrite(one, database)),
    );
  return countDatabases(databases, ({ database }) =>
    withSession(async (send) => {
      await send(`SET SESSION lock_wait_timeout = 2, ${timeLimit}`);
      return countDatabase(send, database);
    }),
  );
}

const writePrivilege = /\b(?:ALL|ALTER|CREATE|DELETE|DROP|EVENT|EXECUTE|INSERT|TRIGGER|UPDATE)\b/;

/** @param line of SHOW GRANTS. A role, whose privileges may not be listed, counts as a grant of all. */
function mayWrite(line: string, database: string): boolean {
  if (!line.startsWith('GRANT ')) return false;
  const [, privileges, pattern] = /^GRANT (.+?) ON (?:\w+ )?(?:[`"](.+?)[`"]\.)?/.exec(line) ?? [];
  if (privileges === undefined) return true;
  if (!writePrivilege.test(privileges)) return false;
  const source = (pattern ?? '%').replaceAll(/\\+[%_]|[^\p{L}\d]/gu, (sign) =>
    sign === '%' ? '.*' : '.',
  );
  return new RegExp(`^${source}$`, 'i').test(database);
}

/** The estimates in the information schema can be a day old, so the rows are counted. */
async function countDatabase(send: SendSql, database: string): Promise<RecordCount> {
  const tables = await send(`SELECT ${source} AS source FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = ${syntax.literal(database)} AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
      AND TABLE_COMMENT <> ${syntax.literal(ownTableComment)}
    LIMIT ${maxTables + 1}`);
  return countRows(
    send,
    tables.map((row) => row['source'] ?? ''),
  );
}
