/** PostgreSQL in a Compose file, as the official and the Bitnami images configure it. */
import { systemCode } from '../../../../base/domain/errors.ts';
import type { Target } from '../../../../base/domain/target.ts';
import {
  captures,
  type ComposeSupport,
  type ServerHints,
  type ServiceSettings,
} from '../../../../chaos/lab/compose/support.ts';
import { requestTimeoutMs } from '../../../../chaos/lab/wire.ts';
import { PostgresConnection } from '../client/connection.ts';
import { postgresScheme } from '../target.ts';

export const composeSupport: ComposeSupport = {
  schemes: [postgresScheme],
  products: /postgres(?:ql)?|postgis|pgvector|pgvecto-rs|timescaledb|pgautoupgrade/,
  serverProgram: /postgres|pg_ctl/,
  clientProgram: /psql|pg_dump(?:all)?|pg_restore|pgbench|pg_isready/,
  otherPorts: [],
  // Bitnami's own user is no superuser.
  accessVariables: ({ variables }, password) =>
    Object.keys(variables).some((name) => name.endsWith('_POSTGRES_PASSWORD'))
      ? {}
      : { POSTGRESQL_POSTGRES_PASSWORD: password },
  hints,
  ask,
};

function hints({ text, command, variables }: ServiceSettings): ServerHints {
  const valuesOf = (name: string): readonly string[] =>
    captures(text, new RegExp(`^POSTGRES(?:QL)?_(?:${name})=(.+)`, 'gm'));
  const isReplica = /_REPLICATION_MODE=slave|pg_basebackup/.test(text);
  const ports = [
    ...captures(text, /(?:^PGPORT|_PORT_NUMBER|\bport)\s*=\s*(\d+)/gm),
    ...captures(command, /(?:^|\s)-p\s*(\d+)/g),
  ];
  return {
    role: isReplica ? 'replica' : 'primary',
    ports: [...ports.map(Number), postgresScheme.defaultPort],
    peers: isReplica
      ? [...valuesOf('MASTER_HOST'), ...captures(command, /\s(?:-h|--host)[\s=]+([\w.-]+)/g)]
      : [],
    dataPaths: [variables['PGDATA'] ?? '/var/lib/postgresql/data', '/bitnami/postgresql/data'],
    users: [...new Set([...valuesOf('USER|USERNAME'), 'postgres'])],
    database: valuesOf('DB|DATABASE')[0] ?? 'postgres',
  };
}

const facts = `SELECT split_part(current_setting('server_version'), ' ', 1) AS version, pg_is_in_recovery()::text AS replica,
  current_setting('is_superuser') AS superuser`;

async function ask({
  endpoints: [endpoint],
  username,
  password,
  path,
}: Target): ReturnType<ComposeSupport['ask']> {
  const connection = new PostgresConnection({
    ...endpoint,
    user: username,
    database: path,
    ssl: false,
    isTlsOff: true,
    // Without any, the driver would send PGPASSWORD, which belongs to another server.
    password: password?.reveal() ?? '-',
    connectionTimeoutMillis: requestTimeoutMs,
    query_timeout: requestTimeoutMs,
  });
  try {
    await connection.connect();
    const {
      rows: [row],
    } = await connection.query<Record<'version' | 'replica' | 'superuser', string>>(facts);
    if (row?.superuser !== 'on') return 'refused';
    return {
      product: `PostgreSQL ${row.version}`,
      role: row.replica === 'true' ? 'replica' : 'primary',
    };
  } catch (error) {
    // Class 28 is "invalid authorization".
    return systemCode(error, '').startsWith('28') ? 'refused' : undefined;
  } finally {
    await connection.end();
  }
}
