/** fencepost's own connections to MySQL in an application test. */
import type { ConnectionOptions } from 'node:tls';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { serviceTimeoutMs, type SqlRow } from '../../../../app-test/services.ts';
import { systemCode, TargetError } from '../../../../domain/errors.ts';
import { displayEndpoint, type Target } from '../../../../domain/target.ts';
import { stringToText } from '../../../../domain/text.ts';
import { tlsPolicy } from '../../client/tls.ts';
import { loginHint, openLogin } from './connection.ts';

type Tls = ConnectionOptions | undefined;
type Work<T> = (send: (sql: string) => Promise<SqlRow[]>) => Promise<T>;

export interface Sessions {
  /** Each use has a new connection, so that a script leaves no settings or table locks behind. */
  readonly withSession: <T>(multipleStatements: boolean, work: Work<T>) => Promise<T>;
  /** Set if the URL or the server requires TLS, so that the proxy must use it too. */
  readonly proxyTls: Tls;
}

const tlsFailures = ['HANDSHAKE_NO_SSL_SUPPORT', 'HANDSHAKE_SSL_ERROR'];

/** @throws {TargetError} */
export async function openSessions(target: Target): Promise<Sessions> {
  const using = (tls: Tls, proxyTls: Tls): Sessions => ({
    proxyTls,
    withSession: async (multipleStatements, work) =>
      run(await connect(target, tls, multipleStatements), work),
  });
  const logIn = async (tls: Tls): Promise<void> =>
    run(await connect(target, tls, false), () => Promise.resolve());
  const { tls, required } = tlsPolicy(target);
  if (required) return using(tls, tls);
  try {
    await logIn(tls);
  } catch (error) {
    if (error instanceof TargetError && tlsFailures.includes(systemCode(error.cause, '')))
      return using(undefined, undefined);
    throw error;
  }
  return logIn(undefined).then(
    () => using(tls, undefined),
    () => using(tls, tls),
  );
}

async function connect(target: Target, tls: Tls, multipleStatements: boolean): Promise<Connection> {
  const login = openLogin(target, tls);
  try {
    return await mysql.createConnection({
      ...login,
      multipleStatements,
      connectTimeout: serviceTimeoutMs,
    });
  } catch (cause) {
    login.stream.destroy();
    const { reason, hint } = loginHint(cause) ?? {
      reason: reasonOf(cause),
      hint: 'check the URL and the password, and that the server is running',
    };
    const message = `cannot connect to MySQL at ${displayEndpoint(target.endpoints[0])}: ${reason}`;
    throw new TargetError(message, { code: 'target-unreachable', hint, cause });
  }
}

async function run<T>(connection: Connection, work: Work<T>): Promise<T> {
  // The statement in flight reports the same error.
  connection.on('error', () => undefined);
  try {
    const timeout = 3 * serviceTimeoutMs;
    const result = await work(
      async (sql) => (await connection.query<RowDataPacket[]>({ sql, timeout }))[0],
    );
    await connection.end();
    return result;
  } catch (cause) {
    connection.destroy();
    throw new TargetError(reasonOf(cause), { code: 'sql-failed', cause });
  }
}

function reasonOf(cause: unknown): string {
  return stringToText(
    (cause instanceof Error && cause.message) || systemCode(cause, 'unknown error'),
  );
}
