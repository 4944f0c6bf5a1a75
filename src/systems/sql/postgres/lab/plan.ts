/** One PostgreSQL server: its initialization, settings and readiness check. */
import { basename, dirname, join } from 'node:path';
import type { Environment } from '../../../../base/domain/env.ts';
import { emptyDataKey } from '../../../../chaos/lab/empty-data.ts';
import {
  serverFolder,
  type Initialization,
  type LabPlan,
  type LabDeployment,
} from '../../../../chaos/lab/plan.ts';
import { requireProgram } from '../../../../chaos/lab/programs.ts';
import { shareProgram, unprivilegedAccount } from '../../../../chaos/lab/unprivileged.ts';
import { querySocket } from '../../../../chaos/lab/wire.ts';
import { findPostgres } from './program.ts';
import { provideUserName } from './user-name.ts';

/** Under libfaketime, initdb need not follow the clock file. */
const initScript = `FAKETIME_NO_CACHE=0 exec "$0" -U postgres --no-sync --locale=C -E UTF8 --wal-segsize=1 "$@"`;

const defaultSettings: Readonly<Record<string, string>> = {
  fsync: 'off',
  full_page_writes: 'off',
  shared_buffers: '32MB',
  // `lab install` omits LLVM.
  jit: 'off',
  // The default creates files in /dev/shm, which would outlive a killed server.
  dynamic_shared_memory_type: 'mmap',
};

/** Whether `planPostgres` will put the server's programs in the lab folder. */
export function mirrorsPostgres(env: Environment): boolean {
  return process.getuid?.() === 0 && findPostgres(env)?.tree !== undefined;
}

export async function planPostgres(deployment: LabDeployment): Promise<LabPlan> {
  const found = requireProgram(findPostgres(deployment.env), 'PostgreSQL', 'postgres');
  const account = await unprivilegedAccount();
  const program = account === undefined ? found : shareProgram(found, deployment.folder);
  const port = await deployment.port();
  const name = 'postgres-1';
  const home = join(deployment.folder, name);
  const dataDir = join(home, 'data');
  const { isPrivate = false } = deployment.spec;
  const { password: chosen, ...options } = deployment.spec.options;
  const password = chosen ?? deployment.password;
  const login =
    chosen === undefined && password !== undefined ? `postgres:${password}` : 'postgres';
  const isShareable = isPrivate && password === undefined;
  const settings = Object.entries({
    ...defaultSettings,
    ...options,
    listen_addresses: isPrivate ? '' : '127.0.0.1',
    port: String(port),
    unix_socket_directories: isPrivate ? serverFolder : '',
    // Appears in the title of every child process; see `processesOf`.
    cluster_name: basename(deployment.folder),
  }).flatMap(([setting, value]) => ['-c', `${setting}=${value}`]);
  return {
    target: `postgres://${login}@127.0.0.1:${port}/postgres`,
    servers: [
      {
        name,
        port,
        otherPorts: {},
        dataDir,
        logFile: join(home, 'log'),
        file: program.file,
        args: settings,
        initialization: {
          ...initdbCommand(program.file, password),
          cacheKey: isShareable ? emptyDataKey(found.file, initScript) : undefined,
        },
        env: {
          ...program.env,
          ...provideUserName(deployment.env, deployment.folder),
          TZ: 'UTC',
          PGDATA: dataDir,
        },
        files: password === undefined ? {} : { [join(home, 'password')]: password },
        account,
        entrance: isPrivate ? { to: { socket: `data/.s.PGSQL.${port}` } } : undefined,
        detachesChildren: true,
        // SIGTERM would wait for the clients to disconnect.
        stopSignal: 'SIGINT',
        isReady: () => acceptsConnections(port),
      },
    ],
  };
}

function initdbCommand(
  serverFile: string,
  password: string | undefined,
): Pick<Initialization, 'file' | 'args'> {
  const authentication =
    password === undefined ? ['-A', 'trust'] : ['-A', 'scram-sha-256', '--pwfile=password'];
  const initdb = join(dirname(serverFile), 'initdb');
  return { file: '/bin/sh', args: ['-c', initScript, initdb, ...authentication] };
}

/** A ready server answers a StartupMessage with `R` (authentication), a starting one with `E`. */
async function acceptsConnections(port: number): Promise<boolean> {
  const startupMessage = '\0\0\0\x17\0\x03\0\0user\0postgres\0\0';
  return (await querySocket(port, startupMessage, () => true)).startsWith('R');
}
