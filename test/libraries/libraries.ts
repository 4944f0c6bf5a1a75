/** The lock libraries that are compared, and how to run their programs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export interface Library {
  /** A dependency in package.json, or a Debian package. */
  readonly id: string;
  readonly source: 'npm' | 'Debian';
  readonly system: 'redis' | 'etcd' | 'zookeeper';
  /** The calls that its program makes. */
  readonly usage: string;
  /** The library cannot extend a lease. */
  readonly fixedLease?: true;
}

export const leaseMs = 3000;

const from =
  (source: Library['source']) =>
  (id: string, system: Library['system'], usage: string): Library => ({
    id,
    source,
    system,
    usage,
  });
const npm = from('npm');
const debian = from('Debian');

export const libraries: readonly Library[] = [
  debian('python3-kazoo', 'zookeeper', '`with Lock`, a state listener'),
  npm('etcd3', 'etcd', '`lock().do`'),
  debian('python3-etcd3', 'etcd', '`with lock`, `refresh`, `is_acquired`'),
  debian('python3-etcd3gw', 'etcd', '`acquire`, `refresh`, `is_acquired`, `release`'),
  npm('@sesamecare-oss/redlock', 'redis', '`using`, `signal.aborted`'),
  npm('redlock', 'redis', '`using`, `signal.aborted`'),
  npm('redlock4', 'redis', '`lock`, `extend`, `unlock`'),
  npm('redis-semaphore', 'redis', '`Mutex`, `isAcquired`'),
  npm('ioredis-lock', 'redis', '`acquire`, `extend`, `release`'),
  { ...npm('redis-lock', 'redis', '`lock`, `done`'), fixedLease: true },
  npm('simple-redis-mutex', 'redis', '`lock`, `refreshTimeout`, `release`'),
  debian('python3-redis', 'redis', '`with lock`, `reacquire`'),
];

const pathOf = (name: string) => fileURLToPath(new URL(name, import.meta.url));

export function installNpmLibraries() {
  execFileSync('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit'], {
    cwd: pathOf('.'),
    env: { ...process.env, NODE_EXTRA_CA_CERTS: process.env.SAVED_EXTRA_CA_CERTS },
  });
}

/** The name and the installed version. */
export function titleOf({ id, source }: Pick<Library, 'id' | 'source'>) {
  if (source === 'npm') {
    const text = readFileSync(pathOf(`node_modules/${id}/package.json`), 'utf8');
    const { name, version } = JSON.parse(text) as { name: string; version: string };
    return `${name} ${version.replace(/^v/, '')}`;
  }
  const { status, stdout } = spawnSync('dpkg-query', ['-Wf', '${Version}', id], {
    encoding: 'utf8',
  });
  if (status !== 0 || stdout === '')
    throw new Error(`${id} is not installed. Run: sudo apt-get install ${id}`);
  return `${id} ${stdout}`;
}

export function appFileOf({ id, source, system }: Library) {
  return {
    version: 1,
    name: id,
    app: {
      command:
        source === 'npm'
          ? [process.execPath, pathOf('programs/node.js'), id]
          : ['/usr/bin/python3', pathOf('programs/python.py'), id],
      env: {
        LOCK_URL: '${lock.url}',
        LOCK_HOSTS: '${lock.hosts}',
        WORK_URL: '${work.url}',
        WORK_HOSTS: '${work.hosts}',
        LEASE_MS: leaseMs,
      },
    },
    lock: { system },
    faults: ['pause', 'crash', 'lose-reply', 'cut'],
    dependencies: { work: { type: 'http' } },
  };
}
