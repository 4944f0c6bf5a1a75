import type { SqlDriver, RejectionKind } from '../../client/connection.ts';
import { sslModeOf } from '../../client/tls.ts';
import { ClearPasswordRefused, DatabaseError, PostgresConnection } from './connection.ts';

const rejectionKinds: Readonly<Record<string, RejectionKind>> = {
  '42501': 'denied',
  '25006': 'denied',
  '57014': 'timeout',
  '55P03': 'timeout',
};

export const driver: SqlDriver = {
  create(target, options, tls, onLost) {
    const { endpoints, username, password, path } = target;
    const [{ host, port }] = endpoints;
    const client = new PostgresConnection({
      host,
      port,
      user: username,
      database: path,
      // A function keeps the library from reading another password from the environment.
      password: () => password?.reveal() ?? '',
      ssl: tls === undefined ? false : { ...tls, host },
      isTlsOff: sslModeOf(target.options) === 'disable',
      application_name: options.clientName,
    });
    client.on('error', onLost);
    const timeoutMs = Math.ceil(options.requestTimeoutMs);
    // One message is one transaction, so these settings never stay on a pooler's shared session.
    const limits = `SET LOCAL statement_timeout = ${timeoutMs}; SET LOCAL lock_timeout = ${Math.ceil(timeoutMs / 2)};`;
    // With row security off, a policy that would hide rows causes an error instead.
    const settings = {
      read: `SET TRANSACTION READ ONLY; SET LOCAL row_security = off; ${limits}`,
      write: limits,
      alone: '',
    };
    return {
      async connect() {
        await client.connect();
        return 'processID' in client ? String(client.processID) : '';
      },
      async query(statement, access) {
        const results = await client.query<(string | null)[]>({
          text: `${settings[access]} ${statement}`,
          rowMode: 'array',
        });
        const last = [results].flat().at(-1);
        const write = [results]
          .flat()
          .findLast(({ command }) => /^(?:INSERT|UPDATE)$/.test(command));
        return { rows: last?.rows ?? [], changedRows: (write ?? last)?.rowCount ?? 0 };
      },
      close() {
        void client.end();
        client.connection.stream.destroy();
      },
    };
  },
  rejection(error) {
    if (!(error instanceof DatabaseError)) return undefined;
    const { code = '' } = error;
    if (/^(?:08|57P)/.test(code)) return undefined;
    return {
      code,
      kind: code.startsWith('22') ? 'invalid-value' : (rejectionKinds[code] ?? 'other'),
    };
  },
  connectFailure(error) {
    if (error instanceof ClearPasswordRefused) return 'no-tls';
    const code = error instanceof DatabaseError ? (error.code ?? '') : '';
    if (code === '3D000') return 'database';
    if (/^(?:28|42501)/.test(code) || /SASL|authentication/.test(String(error))) return 'login';
    return String(error).includes('does not support SSL') ? 'no-tls' : undefined;
  },
};
