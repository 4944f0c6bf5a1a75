/** fencepost's own connections to MySQL in an application test. */
import type { ConnectionOptions } from 'node:tls';
import type { ConnectionOptions as Settings, RowDataPacket } from 'mysql2';
import { serviceTimeoutMs, type SqlRow } from '../../../../chaos/services/services.ts';
import { systemCode, TargetError } from '../../../../base/domain/errors.ts';
import type { Target } from '../../../../base/domain/target.ts';
import { bytesOf } from '../../../../base/platform/files/byte-text.ts';
import { untilAborted } from '../../../../base/domain/waiting.ts';
import { cannotConnect, statementFailed } from '../../client/failures.ts';
import { tlsPolicy } from '../../client/tls.ts';
import { loginHint, openConnection, type MysqlConnection } from './connection.ts';

type Tls = ConnectionOptions | undefined;
type Work<T> = (send: (sql: string) => Promise<SqlRow[]>) => Promise<T>;

export interface Sessions {
  /** Each use has a new connection, so that a script leaves no settings or table locks behind. */
  readonly withSession: <T>(work: Work<T>) => Promise<T>;
  /** Sends statements byte for byte, as the mysql client does. Only `signal` limits their time. */
  readonly withScriptSession: <T>(signal: AbortSignal, work: Work<T>) => Promise<T>;
  /** The caller closes this connection. */
  readonly connect: (settings: Settings) => Promise<MysqlConnection>;
  /** Set if the URL or the server requires TLS, so that the proxy must use it too. */
  readonly proxyTls: Tls;
}

const statementTimeoutMs = 3 * serviceTimeoutMs;
const binaryCharset = 63;
const tlsFailures = ['HANDSHAKE_NO_SSL_SUPPORT', 'HANDSHAKE_SSL_ERROR'];

/** @throws {TargetError} */
export async function openSessions(target: Target): Promise<Sessions> {
  const using = (tls: Tls, proxyTls: Tls): Sessions => ({
    proxyTls,
    connect: (settings) => connect(target, tls, settings),
    withSession: (work) =>
      withConnection(target, tls, false, ({ client }) =>
        work(
          async (sql) =>
            (await client.query<RowDataPacket[]>({ sql, timeout: statementTimeoutMs }))[0],
        ),
      ),
    withScriptSession: (signal, work) =>
      withConnection(target, tls, true, (connection) => sendBytes(connection, signal, work)),
  });
  const logIn = (tls: Tls): Promise<void> =>
    withConnection(target, tls, false, () => Promise.resolve());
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

async function sendBytes<T>(
  { client }: MysqlConnection,
  signal: AbortSignal,
  work: Work<T>,
): Promise<T> {
  // mysql2 takes no bytes, and would encode each statement in the character set of the last SET NAMES.
  Object.defineProperty(client.config, 'charsetNumber', {
    get: () => binaryCharset,
    set: () => undefined,
  });
  return untilAborted(
    work(async (sql) => (await client.query<RowDataPacket[]>(bytesOf(sql).toString('latin1')))[0]),
    signal,
  );
}

async function withConnection<T>(
  target: Target,
  tls: Tls,
  multipleStatements: boolean,
  work: (connection: MysqlConnection) => Promise<T>,
): Promise<T> {
  const { client, close } = await connect(target, tls, { multipleStatements });
  try {
    const result = await work({ client, close });
    await client.end();
    return result;
  } catch (cause) {
    close();
    throw statementFailed(cause);
  }
}

async function connect(target: Target, tls: Tls, settings: Settings): Promise<MysqlConnection> {
  const { client, close } = openConnection(target, tls, {
    ...settings,
    connectTimeout: serviceTimeoutMs,
  });
  await client.connect().catch((cause: unknown) => {
    close();
    throw cannotConnect('MySQL', target.endpoints[0], cause, loginHint(cause));
  });
  return { client, close };
}
