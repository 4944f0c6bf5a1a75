/** One MariaDB server, with the database `app` and the account `root`. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { emptyDataKey } from '../../../../chaos/lab/empty-data.ts';
import type { LabDeployment, LabPlan } from '../../../../chaos/lab/plan.ts';
import { programVariable, requireProgram } from '../../../../chaos/lab/programs.ts';
import type { LabRecipe } from '../../../../chaos/lab/recipe.ts';
import { shareProgram, unprivilegedAccount } from '../../../../chaos/lab/unprivileged.ts';
import { querySocket } from '../../../../chaos/lab/wire.ts';
import { labDatabase } from '../target.ts';
import { introduce } from './entrance.ts';
import { findMariaDb, mariaDbProgram } from './program.ts';

export const recipe: LabRecipe = {
  id: 'mysql',
  programs: [mariaDbProgram],
  optional: true,
  topologies: { mysql: { members: [1], plan } },
  compose: async () => (await import('./compose.ts')).composeSupport,
  reservedOptions: /^(port|bind.address|socket|datadir|basedir|tmpdir|pid.file|init.file|user)$/i,
  testOptions: [
    // A test compares a table with its copy, several times as fast if both are in memory.
    'innodb-buffer-pool-size=256M',
    // From 11.6.2, MariaDB would refuse the lost updates that MySQL allows.
    'loose-innodb-snapshot-isolation=OFF',
  ],
  tls: { unsupported: 'MariaDB takes certificates by --option ssl-cert=… --option ssl-key=…' },
  copiesPrograms: (env) => process.getuid?.() === 0 && findMariaDb(env)?.tree !== undefined,
};

const installScript = `
case $("$0" --no-defaults --version) in
  *MariaDB*) "$BASE/bin/mariadb-install-db" --no-defaults --basedir="$BASE" --datadir="$DATA" --tmpdir="$TMPDIR" \\
    --auth-root-authentication-method=normal --skip-test-db --force --innodb-log-file-size=8M ;;
  *) TMPDIR= "$0" --no-defaults --initialize-insecure --datadir="$DATA" ;;
esac`;

/** `loose-` marks the settings that only one of MariaDB and MySQL has. */
const defaultSettings: Readonly<Record<string, string>> = {
  'character-set-server': 'utf8mb4',
  'innodb-buffer-pool-size': '32M',
  'innodb-flush-log-at-trx-commit': '0',
  'loose-innodb-log-file-size': '8M',
  'loose-mysqlx': 'OFF',
  'performance-schema': 'ON',
  'performance-schema-instrument': 'wait/lock/metadata/sql/mdl=ON',
};

async function plan(deployment: LabDeployment): Promise<LabPlan> {
  const { env, folder, spec, password, port: reservePort } = deployment;
  const found = requireProgram(findMariaDb(env), 'MariaDB', 'mysql');
  // Another user may be unable to read a program that was given by path, so it runs as this user.
  const account = found.from === programVariable('mysql') ? undefined : await unprivilegedAccount();
  const program = account === undefined ? found : shareProgram(found, folder);
  const base = dirname(dirname(program.file));
  const plugins = join(base, 'lib/mysql/plugin');
  const port = await reservePort();
  const name = 'mysql-1';
  const home = join(folder, name);
  const dataDir = join(home, 'data');
  const initFile = join(home, 'init.sql');
  const settings = Object.entries({
    ...defaultSettings,
    ...(existsSync(plugins) && { 'plugin-dir': plugins }),
    ...(account === undefined && process.getuid?.() === 0 && { user: 'root' }),
    ...spec.options,
    basedir: base,
    datadir: dataDir,
    'bind-address': '127.0.0.1',
    port: String(port),
    ...(spec.isPrivate === true && {
      'skip-networking': 'ON',
      'loose-proxy-protocol-networks': 'localhost',
    }),
    // Relative to the data folder, because socket paths are limited to 107 bytes.
    socket: 'socket',
    'pid-file': join(dataDir, 'pid'),
    'init-file': initFile,
  }).map(([setting, value]) => `--${setting}=${value}`);
  const target = `mysql://root${password === undefined ? '' : `:${password}`}@127.0.0.1:${port}/${labDatabase}`;
  return {
    target,
    servers: [
      {
        name,
        port,
        otherPorts: {},
        dataDir,
        logFile: join(home, 'log'),
        file: program.file,
        args: ['--no-defaults', ...settings],
        initialization: {
          file: '/bin/sh',
          args: ['-c', installScript, program.file],
          cacheKey: spec.isPrivate === true ? emptyDataKey(found.file, installScript) : undefined,
        },
        env: { ...program.env, TZ: 'UTC', BASE: base, DATA: dataDir, TMPDIR: dataDir },
        files: { [initFile]: initScript(password) },
        account,
        entrance:
          spec.isPrivate === true ? { to: { socket: 'data/socket' }, introduce } : undefined,
        stopSignal: 'SIGTERM',
        uncopiedState: async () => (await import('./memory-state.ts')).readMemoryState(target),
        // The greeting has protocol version 10 after its four-byte header.
        isReady: async () => (await querySocket(port, '', () => true)).charCodeAt(4) === 10,
      },
    ],
  };
}

/** It runs before the first client is admitted. MariaDB has a `root` for each name of this machine. */
function initScript(password: string | undefined): string {
  const database = `CREATE DATABASE IF NOT EXISTS ${labDatabase};\n`;
  if (password === undefined) return database;
  const account = `CONCAT('root@', QUOTE(host), ' IDENTIFIED BY "${password}"')`;
  return `${database}SELECT CONCAT('ALTER USER ', GROUP_CONCAT(${account})) INTO @change FROM mysql.user WHERE user = 'root';
PREPARE change_passwords FROM @change;
EXECUTE change_passwords;
`;
}
