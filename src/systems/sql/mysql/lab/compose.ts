/** MySQL and MariaDB in a Compose file, as the official and the Bitnami images configure them. */
import { expectedError, systemCode } from '../../../../base/domain/errors.ts';
import type { Target } from '../../../../base/domain/target.ts';
import {
  captures,
  type ComposeSupport,
  type ServerHints,
  type ServiceSettings,
} from '../../../../chaos/lab/compose/support.ts';
import { syntax } from '../backend/syntax.ts';
import { openSessions } from '../client/sessions.ts';
import { labDatabase, mysqlScheme } from '../target.ts';

export const composeSupport: ComposeSupport = {
  schemes: [mysqlScheme],
  products: /mysql|mariadb|percona/,
  serverProgram: /(?:mysqld|mariadbd)(?:[_-]safe)?/,
  clientProgram: /mysql(?:admin|dump|sh)?|mariadb(?:-admin|-dump)?/,
  otherPorts: [33_060],
  accessVariables: ({ variables }, password) =>
    Object.fromEntries(
      ['MYSQL', 'MARIADB'].flatMap((prefix) => {
        const random = `${prefix}_RANDOM_ROOT_PASSWORD`;
        const known = random in variables && {
          [random]: '',
          [`${prefix}_ROOT_PASSWORD`]: password,
        };
        return Object.entries({ [`${prefix}_ROOT_HOST`]: '%', ...known });
      }),
    ),
  hints,
  ask,
};

const readOnly = /(?:^|--)(?:super[-_])?read[-_]only\b(?! *= *(?:0|off|false))/im;

function hints({ text }: ServiceSettings): ServerHints {
  const valuesOf = (name: string): readonly string[] =>
    captures(text, new RegExp(`^(?:MYSQL|MARIADB)_(?:${name})=(.+)`, 'gm'));
  const peers = valuesOf('MASTER_HOST');
  const ports = [
    ...valuesOf('TCP_PORT|PORT_NUMBER'),
    ...captures(text, /(?:^|--)port[\s=]+(\d+)/gm),
  ];
  return {
    role: peers.length > 0 || readOnly.test(text) ? 'replica' : 'primary',
    ports: [...ports.map(Number), mysqlScheme.defaultPort],
    peers,
    dataPaths: [
      '/var/lib/mysql',
      '/bitnami/mysql/data',
      '/bitnami/mariadb/data',
      ...captures(text, /datadir[\s=]+(\/[\w./-]+)/g),
    ],
    users: [valuesOf('ROOT_USER')[0] ?? 'root'],
    database: valuesOf('DATABASE')[0] ?? labDatabase,
  };
}

async function ask(target: Target): ReturnType<ComposeSupport['ask']> {
  const sessions = await openSessions({ ...target, path: '' }).catch(expectedError);
  if (sessions instanceof Error)
    return /ACCESS_DENIED|HOST_NOT_PRIVILEGED/.test(systemCode(sessions.cause, ''))
      ? 'refused'
      : undefined;
  return sessions.withSession(async (send) => {
    const [row] = await send('SELECT VERSION() AS version, @@read_only AS read_only');
    const version = row?.['version'] ?? '';
    const product = `${version.includes('MariaDB') ? 'MariaDB' : 'MySQL'} ${version.replace(/-.*/, '')}`;
    // MySQL 5.7 knows only the older statement, and 8.4 only the newer.
    const sources = await send('SHOW REPLICA STATUS').catch(() => send('SHOW SLAVE STATUS'));
    if (sources.length > 0 || !['0', 'OFF'].includes(row?.['read_only'] ?? '0'))
      return { product, role: 'replica' };
    await send(`CREATE DATABASE IF NOT EXISTS ${syntax.quote(target.path)}`);
    return { product, role: 'primary' };
  });
}
