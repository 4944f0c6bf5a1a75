/** Every MySQL connection that fencepost opens. */
import { Socket } from 'node:net';
import type { ConnectionOptions as TlsOptions } from 'node:tls';
import mysql, { type Connection, type ConnectionOptions, type SslOptions } from 'mysql2';
import { isLoopback, type Target } from '../../../../base/domain/target.ts';

export const { Types, escapeId } = mysql;

export interface MysqlConnection {
  readonly client: ReturnType<Connection['promise']>;
  /** Does not wait for the server. */
  readonly close: () => void;
}

/** Starts to connect. `client.connect()` waits for the login. */
export function openConnection(
  { endpoints: [endpoint], username = '', password, path, options }: Target,
  tls: TlsOptions | undefined,
  settings: ConnectionOptions,
  // The statement in flight reports the same error.
  onLost = (): void => undefined,
): MysqlConnection {
  const { host, port } = endpoint;
  const stream = new Socket().setNoDelay().connect(port, host);
  // mysql2 passes no name for an IP address, and Node would then verify the certificate for localhost.
  Object.assign(stream, { _host: host });
  const keyRetrieval = options['allowPublicKeyRetrieval'];
  const connection = mysql.createConnection({
    typeCast: (field) => field.string('utf8'),
    ...settings,
    host,
    stream,
    user: username,
    password: password?.reveal() ?? '',
    database: path,
    ...(tls && {
      ssl: { ...(tls as SslOptions), verifyIdentity: tls.checkServerIdentity === undefined },
    }),
    // Whoever can replace the key on its way can read the password.
    allowPublicKeyRetrieval:
      keyRetrieval === undefined ? isLoopback(endpoint) : keyRetrieval === 'true',
    enableCleartextPlugin: tls?.rejectUnauthorized === true,
    flags: ['-LOCAL_FILES'],
  });
  connection.on('error', onLost);
  const close = (): void => {
    connection.end(() => undefined);
    stream.destroy();
  };
  return { client: connection.promise(), close };
}

/** Explains a login that mysql2 refused to protect the password. It replaces the codes of these errors. */
export function loginHint(
  error: unknown,
): { readonly reason: string; readonly hint: string } | undefined {
  const message = error instanceof Error ? error.message : '';
  if (message.includes('allowPublicKeyRetrieval')) {
    return {
      reason: "this account requires TLS or the server's public key",
      hint: 'use TLS; on a trusted network, you can add allowPublicKeyRetrieval=true to the URL',
    };
  }
  if (!message.includes('enableCleartextPlugin')) return undefined;
  return {
    reason: 'this account sends its password in clear text, which requires verified TLS',
    hint: 'add sslmode=verify-full and sslrootcert=FILE to the URL',
  };
}
