/** fencepost's own connections to MySQL in an application test. */
import type { ConnectionOptions } from 'node:tls';
import type { RowDataPacket } from 'mysql2';
import { serviceTimeoutMs, type SqlRow } from '../../../../app-test/servers/services.ts';
import { systemCode, TargetError } from '../../../../domain/errors.ts';
import type { Target } from '../../../../domain/target.ts';
import { cannotConnect, statementFailed } from '../../client/failures.ts';
import { tlsPolicy } from '../../client/tls.ts';
import { loginHint, openConnection } from './connection.ts';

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
    withSession: (multipleStatements, work) => withSession(target, tls, multipleStatements, work),
  });
  const logIn = (tls: Tls): Promise<void> =>
    withSession(target, tls, false, () => Promise.resolve());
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

async function withSession<T>(
  target: Target,
  tls: Tls,
  multipleStatements: boolean,
  work: Work<T>,
): Promise<T> {
  const settings = { multipleStatements, connectTimeout: serviceTimeoutMs };
  const { client, close } = openConnection(target, tls, settings);
  await client.connect().catch((cause: unknown) => {
    close();
    throw cannotConnect('MySQL', target.endpoints[0], cause, loginHint(cause));
  });
  try {
    const timeout = 3 * serviceTimeoutMs;
    const result = await work(
      async (sql) => (await client.query<RowDataPacket[]>({ sql, timeout }))[0],
    );
    await client.end();
    return result;
  } catch (cause) {
    close();
    throw statementFailed(cause);
  }
}
