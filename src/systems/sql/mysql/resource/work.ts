/** Runs the user's own statements on MySQL or MariaDB. */
import type { FieldPacket, RowDataPacket } from 'mysql2';
import { parseTargetUrl } from '../../../../base/domain/parse-target.ts';
import {
  statementTimeoutMs,
  type StatementReply,
  type WorkSession,
  type WorkSystem,
  type WorkValue,
} from '../../../../chaos/services/work-database.ts';
import { openMysqlService } from '../app/app-service.ts';
import { syntax } from '../app/run-script.ts';
import { urlForScripts } from '../app/script-database.ts';
import { Types, type MysqlConnection } from '../client/connection.ts';
import { openSessions, type Sessions } from '../client/sessions.ts';
import { mysqlScheme } from '../target.ts';
import type { WorkRejection } from '../../../../chaos/model/sql-work.ts';
import { clockAhead, findFixedClock } from './clock.ts';
import { IdleConnections } from './idle-connections.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { statementFailed } from '../../client/failures.ts';
import { isWaiting } from './waits.ts';
import { within } from '../../../../base/domain/deferred.ts';
import { serviceTimeoutMs } from '../../../../chaos/services/services.ts';
import { locksTable } from './table-locks.ts';
import { ownTables } from '../../app/own-tables.ts';
import { tableMarks } from './table-marks.ts';

/** These have a general SQLSTATE, or the one that SIGNAL chose. */
const rejections: ReadonlyMap<unknown, WorkRejection> = new Map([
  [1020, 'serialization'], // ER_CHECKREAD
  [1062, 'duplicate-key'], // ER_DUP_ENTRY
  [1205, 'lock-busy'], // ER_LOCK_WAIT_TIMEOUT
  [1213, 'deadlock'], // ER_LOCK_DEADLOCK
  [1643, 'raised'], // ER_SIGNAL_NOT_FOUND
  [1644, 'raised'], // ER_SIGNAL_EXCEPTION
  [3058, 'deadlock'], // ER_USER_LOCK_DEADLOCK
  [3572, 'lock-busy'], // ER_LOCK_NOWAIT
  [3819, 'constraint'], // ER_CHECK_CONSTRAINT_VIOLATED
]);
const rejectionClasses: Readonly<Record<string, WorkRejection>> = {
  23: 'constraint',
  40: 'serialization',
  45: 'raised',
};
/** An ambiguous column has the SQLSTATE of a constraint. */
const ambiguousColumn = 1052;
const unsignedFlag = 32;
const exactValues = {
  supportBigNumbers: true,
  bigNumberStrings: true,
  dateStrings: true,
  jsonStrings: true,
  typeCast: true,
  rowsAsArray: true,
  trace: false,
};

export const workSystem: WorkSystem = {
  opaque: syntax.opaque,
  binaryScripts: true,
  reserveQuery:
    "SELECT 1 FROM DUAL WHERE GET_LOCK(LEFT(CONCAT_WS(' ', 'fencepost run', DATABASE()), 64), 0)",
  labOptions: { 'sysdate-is-now': 'ON' },
  labClock: { sessionSetting: (epochMs) => `SET timestamp = ${epochMs / 1000}` },
  urlForScripts,
  async open(url, origin) {
    const service = await openMysqlService(url, origin);
    const { connect, withSession } = await openSessions(parseTargetUrl(url, [mysqlScheme]));
    const readers = new IdleConnections(() => connect({ trace: false }));
    return {
      ...service,
      ...service.sql,
      execute(script, signal) {
        // A script may change the settings of new sessions, or replace their database.
        readers.closeAll();
        return service.sql.execute(script, signal);
      },
      withoutOwnTables: ownTables(service.sql, tableMarks),
      query: (statement, clockAheadMs = 0) =>
        withReader(readers, async (send) => {
          for (const setting of ['SET SESSION TRANSACTION READ ONLY', ...clockAhead(clockAheadMs)])
            await send(setting);
          const rows = await send(statement);
          const reply: unknown = rows;
          if (!Array.isArray(reply)) throw new Error('the statement is not a query');
          return rows;
        }),
      isWaiting: (sessionId) => withReader(readers, (send) => isWaiting(send, sessionId)),
      locksTable: (sessionIds) => withReader(readers, (send) => locksTable(send, sessionIds)),
      findFixedClock: (statements) => withSession((send) => findFixedClock(statements, send)),
      snapshot: async () => service.data?.snapshot(),
      rejectionOf,
      openSession: async () => sessionOf(await connect(exactValues), withSession),
      close() {
        readers.closeAll();
        return service.close();
      },
    };
  },
};

async function withReader<T>(
  readers: IdleConnections,
  work: (send: SendSql) => Promise<T>,
): Promise<T> {
  const connection = await readers.take();
  const send: SendSql = async (sql) =>
    (await connection.client.query<RowDataPacket[]>({ sql, timeout: statementTimeoutMs }))[0];
  try {
    const result = await work(send);
    // Without autocommit, the next reader would see the same data.
    await send('SET timestamp = DEFAULT, autocommit = 1');
    readers.keep(connection);
    return result;
  } catch (cause) {
    connection.close();
    throw statementFailed(cause);
  }
}

function rejectionOf(error: unknown): WorkRejection | undefined {
  if (!(error instanceof Error && 'sqlState' in error && 'errno' in error)) return undefined;
  if (error.errno === ambiguousColumn) return undefined;
  return rejections.get(error.errno) ?? rejectionClasses[String(error.sqlState).slice(0, 2)];
}

function sessionOf(
  { client, close }: MysqlConnection,
  withSession: Sessions['withSession'],
): WorkSession {
  let isRunning = false;
  let manualCommits: Promise<unknown> | undefined;
  const release = async (): Promise<unknown> => {
    // A busy thread does not notice that its client has gone.
    if (isRunning) return withSession((send) => send(`KILL ${client.threadId}`));
    // Unlike the end of the connection, this confirms that the locks are free.
    return client.reset();
  };
  return {
    id: client.threadId,
    // After BEGIN, the first statement could not be SET TRANSACTION.
    begin: () => (manualCommits ??= client.query('SET autocommit = 0')),
    async run(parts, clockAheadMs = 0) {
      isRunning = true;
      for (const setting of clockAhead(clockAheadMs)) await client.query(setting);
      const reply = await run(client, parts).catch((error: unknown) => {
        isRunning = rejectionOf(error) === undefined;
        throw error;
      });
      isRunning = false;
      return reply;
    },
    commit: () => client.query('COMMIT'),
    rollback: () => client.query('ROLLBACK'),
    hadAdvisoryLock: async () =>
      Number((await run(client, ['SELECT RELEASE_ALL_LOCKS()'])).rows[0]?.[0]) > 0,
    close: () => within(release(), serviceTimeoutMs).then(close, close),
  };
}

async function run(
  client: MysqlConnection['client'],
  parts: readonly (string | WorkValue)[],
): Promise<StatementReply> {
  const sql = parts.map((part) => (typeof part === 'string' ? part : placeholder(part))).join('');
  const values = parts.flatMap((part) => (typeof part === 'string' ? [] : [part.value]));
  const [result, fields] = await client.execute({ sql, timeout: statementTimeoutMs }, values);
  if (!Array.isArray(result)) {
    const code = sql.replaceAll(new RegExp(syntax.opaque, 'g'), ' ');
    // mysql2 asks for the matched rows, so an UPDATE that changes nothing still counts.
    const counts = /^\s*(?:insert|replace|update|delete|with|select)\b/i.test(code);
    return { rowCount: counts ? result.affectedRows : undefined, columns: [], rows: [] };
  }
  // CALL returns a list of results.
  const [rows, columns] = (Array.isArray(fields[0])
    ? [result[0], fields[0]]
    : [result, fields]) as unknown as [WorkValue['value'][][], FieldPacket[]];
  return {
    rowCount: rows.length,
    columns: columns.map((field, at) => [
      field.name,
      { value: rows[0]?.[at] ?? null, type: typeOf(field) },
    ]),
    rows,
    isFalse: columns.length === 1 && columns.every(isTruthValue) && Number(rows[0]?.[0]) === 0,
  };
}

/** MySQL has no such type. BOOLEAN, comparisons and GET_LOCK are integers of one digit. */
function isTruthValue(field: FieldPacket): boolean {
  return typeOf(field).endsWith('SIGNED') && field.columnLength === 1;
}

/** Without its type, the parameter in `? + 10` would be a floating-point number. */
function placeholder({ type }: WorkValue): string {
  if (type === 'text') return '?';
  return `CAST(? AS ${type === 'bigint' || type === 'integer' ? 'SIGNED' : type})`;
}

function typeOf({ columnType = Types.STRING, decimals, flags }: FieldPacket): string {
  if ([Types.TINY, Types.SHORT, Types.INT24, Types.LONG, Types.YEAR].includes(columnType))
    return 'SIGNED';
  const fraction = Math.min(decimals, 6);
  const types = {
    [Types.LONGLONG]: Number(flags) & unsignedFlag ? 'UNSIGNED' : 'SIGNED',
    [Types.NEWDECIMAL]: `DECIMAL(65, ${decimals})`,
    [Types.DATE]: 'DATE',
    [Types.TIME]: `TIME(${fraction})`,
    [Types.DATETIME]: `DATETIME(${fraction})`,
    [Types.TIMESTAMP]: `DATETIME(${fraction})`,
  };
  return types[columnType] ?? 'text';
}
