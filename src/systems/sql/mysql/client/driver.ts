import type { QueryResult } from 'mysql2';
import { systemCode } from '../../../../base/domain/errors.ts';
import type { SqlDriver, Result } from '../../client/connection.ts';
import { loginHint, openConnection } from './connection.ts';

const deniedErrors = [1044, 1095, 1142, 1143, 1227, 1290, 1792];
const timeoutErrors = [1205, 1969, 3024];
const invalidValueErrors = [1059, 1267, 1525, 3057, 4163];
/** The server is shutting down, or has closed the connection. */
const fatalErrors = [1053, 1927, 4031];

export const driver: SqlDriver = {
  create(target, options, tls, onLost) {
    const settings = {
      connectAttributes: { program_name: options.clientName },
      connectTimeout: 0,
      rowsAsArray: true,
    };
    const { client, close } = openConnection(target, tls, settings, onLost);
    return {
      async connect() {
        await client.connect();
        const [[version] = []] = toResult(await client.query('SELECT VERSION()')).rows;
        await client.query(sessionSettings(version ?? '', options.requestTimeoutMs));
        return String(client.threadId);
      },
      query: async (statement) => toResult(await client.query(statement)),
      close,
    };
  },
  rejection(error) {
    const errno = serverError(error);
    if (errno === undefined || fatalErrors.includes(errno)) return undefined;
    const code = String(errno);
    if (deniedErrors.includes(errno)) return { code, kind: 'denied' };
    if (timeoutErrors.includes(errno)) return { code, kind: 'timeout' };
    return { code, kind: invalidValueErrors.includes(errno) ? 'invalid-value' : 'other' };
  },
  connectFailure(error) {
    if (systemCode(error, '') === 'HANDSHAKE_NO_SSL_SUPPORT') return 'no-tls';
    const errno = serverError(error) ?? 0;
    if (errno === 1049) return 'database';
    const isRefused = [1044, 1045, 1130, 1698].includes(errno) || loginHint(error) !== undefined;
    return isRefused ? 'login' : undefined;
  },
  loginHint,
};

function sessionSettings(version: string, timeoutMs: number): string {
  const lockTimeoutS = Math.max(1, Math.floor(timeoutMs / 2000));
  const statementLimit = version.includes('MariaDB')
    ? `max_statement_time = ${timeoutMs / 1000}`
    : `max_execution_time = ${Math.ceil(timeoutMs)}`;
  return `SET SESSION autocommit = 1, ${statementLimit}, lock_wait_timeout = ${lockTimeoutS}, innodb_lock_wait_timeout = ${lockTimeoutS}`;
}

function toResult([result]: [QueryResult, unknown]): Result {
  return Array.isArray(result)
    ? { rows: result as unknown as Result['rows'], changedRows: 0 }
    : { rows: [], changedRows: result.affectedRows };
}

function serverError(error: unknown): number | undefined {
  const errno = error instanceof Error && 'errno' in error ? Number(error.errno) : 0;
  return errno >= 1000 ? errno : undefined;
}
