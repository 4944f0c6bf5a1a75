/** A real container engine in its own network namespace, for tests and benchmarks. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cacheFolder } from '../../src/chaos/lab/folders.ts';
import { treeFolder } from '../../src/chaos/lab/programs.ts';
import { findEtcd } from '../../src/systems/etcd/lab/program.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';
import { findPostgres } from '../../src/systems/sql/postgres/lab/program.ts';
import { findJava } from '../../src/systems/zookeeper/lab/java.ts';
import { condaForgeBinary } from './conda-forge-binary.ts';

const pathOf = (name: string) =>
  fileURLToPath(new URL(`../clusters/compose/${name}`, import.meta.url));
export const composeFile = (name: string) => pathOf(`files/${name}.yaml`);

export type Engine = Awaited<ReturnType<typeof startEngine>>;

/** @param withAllServers also install Valkey and MySQL, which take a minute */
export async function startEngine(withAllServers = true) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-engine-'));
  const plugins = join(folder, 'docker/cli-plugins');
  mkdirSync(plugins, { recursive: true });
  symlinkSync(
    await condaForgeBinary('docker-compose', 'docker-compose'),
    join(plugins, 'docker-compose'),
  );
  const [java = '', ...installed] = [findJava, findEtcd, findPostgres].map((find) =>
    realpathSync(find(process.env)?.file ?? ''),
  );
  const programs = [
    await condaForgeBinary('redis-server=8.8.0', 'redis-server'),
    ...(withAllServers
      ? [
          await condaForgeBinary('valkey-server=9.1.0', 'valkey-server'),
          await condaForgeBinary('mysql-server=8.4.2', 'mysqld'),
        ]
      : []),
    java,
    ...installed,
  ];
  const env = {
    DOCKER_HOST: `unix://${folder}/engine.sock`,
    DOCKER_CONFIG: dirname(plugins),
    DOCKER_BUILDKIT: '0',
    FENCEPOST_BUSYBOX_IMAGE: 'localhost/host',
    XDG_STATE_HOME: join(folder, 'state'),
    IMAGE_PATH: programs.map((file) => dirname(file)).join(':'),
    PROGRAMS: cacheFolder(process.env),
    JAVA_SETTINGS: dirname(realpathSync(join(java, '../../conf/net.properties'))),
    REDIS_ROOT:
      findRedis(process.env)?.from === 'installed' ? treeFolder(process.env, 'redis') : '/',
  };
  const child = spawn(pathOf('engine'), [folder], {
    env: { ...process.env, ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = once(child, 'exit');
  await Promise.race([once(child.stdout, 'data'), closed]);
  if (child.exitCode !== null)
    throw new Error(
      'The engine did not start. test/clusters/compose/engine lists what it requires.',
    );
  return {
    folder,
    /** Runs a program where the engine's ports are. */
    command: (...words: string[]) => ({
      file: 'nsenter',
      args: [`--net=/proc/${child.pid ?? 0}/ns/net`, ...words],
      env,
    }),
    async stop() {
      child.stdin.end();
      await closed;
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
