/** Counts the rows that the user's code can reach on the user's MySQL or MariaDB server. */
import {
  countWithinMs,
  notCounted,
  type DatabaseContents,
  type RecordCount,
  type Writers,
} from '../../../../chaos/services/server-contents.ts';
import { countRows, maxDatabases, maxTables } from '../../app/contents.ts';
import { qualifiesTable, selectsDatabase } from '../../app/named-databases.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { syntax } from '../backend/syntax.ts';
import type { Sessions } from '../client/sessions.ts';
import { source } from './catalog.ts';

/** Those on which the account has a privilege. The omitted ones store no data. */
const databasesQuery = `SELECT SCHEMA_NAME AS name, CAST(SCHEMA_NAME AS BINARY) = CAST(DATABASE() AS BINARY) AS is_current
  FROM information_schema.SCHEMATA
  WHERE SCHEMA_NAME NOT IN ('sys', 'information_schema', 'performance_schema')
  ORDER BY 2 DESC LIMIT ${maxDatabases}`;

export async function mysqlContents(
  { withSession }: Pick<Sessions, 'withSession'>,
  isMariaDb: boolean,
  writers: Writers,
): Promise<readonly DatabaseContents[]> {
  const timeLimit = isMariaDb
    ? `max_statement_time = ${countWithinMs / 1000}`
    : `max_execution_time = ${countWithinMs}`;
  const contents: DatabaseContents[] = [];
  for (const row of await withSession(false, (send) => send(databasesQuery))) {
    const database = row['name'] ?? '';
    const isGiven = row['is_current'] === '1';
    if (!isGiven && !selectsDatabase(writers, database) && !qualifiesTable(writers, database))
      continue;
    const rows = await withSession(false, async (send) => {
      await send(`SET SESSION lock_wait_timeout = 2, ${timeLimit}`);
      return countDatabase(send, database);
    }).catch(notCounted);
    contents.push({ ...rows, database, reach: isGiven ? 'url' : 'named', unit: 'row' });
  }
  return contents;
}

/** The estimates in the information schema can be a day old, so the rows are counted. */
async function countDatabase(send: SendSql, database: string): Promise<RecordCount> {
  const tables = await send(`SELECT ${source} AS source FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = ${syntax.literal(database)} AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
    LIMIT ${maxTables + 1}`);
  return countRows(
    send,
    tables.map((row) => row['source'] ?? ''),
  );
}
