/** Installs and starts the programs that hold real locks. All take the commands of `Driver.java`. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Lab } from '../../../../src/chaos/lab/lab.ts';
import { clientFile, nodeClient, type ClientCommand } from '../real-clients/client-program.ts';
import {
  coordinationCommand,
  redissonCommand,
  redissonVersions,
  springCommand,
  springVersions,
} from '../real-clients/jvm.ts';
import { pythonClient } from '../real-clients/python.ts';

export const cache = fileURLToPath(new URL('../../../../build/release-contract', import.meta.url));
const pypi = [
  'aioredlock==0.7.3',
  'aiozk==0.32.0',
  'celery-once==3.0.1',
  'celery-redbeat==2.4.2',
  'huey==3.5.5',
  'kazoo==2.11.0',
  'pottery==3.0.1',
  'python-redis-lock==4.0.1',
  'redis==8.2.1',
  'redis-semaphore==0.2.2',
];
const npm = [
  '@verrou/core@0.5.2',
  'ioredfour@1.4.3',
  'ioredis@5.11.1',
  'redfour@1.0.5',
  'redis-semaphore@5.8.0',
];

export async function run(file: string, args: readonly string[], cwd?: string): Promise<void> {
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env.SAVED_EXTRA_CA_CERTS };
  await promisify(execFile)(file, args, { cwd, env });
}

/** Runs `file ARGS FOLDER PACKAGES` once, and returns the folder. */
export async function install(file: string, args: readonly string[], packages: readonly string[]) {
  const folder = join(
    cache,
    createHash('sha256').update(packages.join()).digest('hex').slice(0, 12),
  );
  const marker = join(folder, 'installed');
  if (!existsSync(marker)) await run(file, [...args, folder, ...packages]);
  writeFileSync(marker, '');
  return folder;
}

const addressOf = ({ servers }: Lab): string => `127.0.0.1:${servers[0]?.port ?? 0}`;
const debianPython = (module: string) => (lab: Lab) =>
  pythonClient({ module, debian: `python3-${module}`, pypi: module }, 'locks.py', [addressOf(lab)]);

export const drivers = {
  async python(lab) {
    const PYTHONPATH = await install('python3', ['-m', 'pip', 'install', '--target'], pypi);
    return { file: 'python3', args: [clientFile('locks.py'), addressOf(lab)], env: { PYTHONPATH } };
  },
  pythonEtcd3: debianPython('etcd3'),
  etcd3gw: debianPython('etcd3gw'),
  async node(lab) {
    const options = ['install', '--ignore-scripts', '--no-audit', '--omit=peer', '--prefix'];
    const PACKAGES = await install('npm', options, npm);
    return { ...nodeClient('locks.mjs', [addressOf(lab)]), env: { PACKAGES } };
  },
  async go(lab) {
    const file = join(cache, 'go-locks');
    await run('go', ['build', '-buildvcs=false', '-o', file], clientFile('go-locks'));
    return { file, args: [addressOf(lab)] };
  },
  php: (lab) => ({ file: 'php', args: [clientFile('locks.php'), addressOf(lab)] }),
  redisson: (lab) => redissonCommand(redissonVersions[0], lab, 30_000),
  spring: ({ target }) => springCommand(springVersions[0], target),
  java: (lab) => coordinationCommand(addressOf(lab)),
} satisfies Record<string, (lab: Lab) => ClientCommand | Promise<ClientCommand>>;
