/** Starts JVMs that hold the locks of Java libraries, and commands them. See `Driver.java`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import type { Lab } from '../../../../src/chaos/lab/lab.ts';
import { lightJvmOptions, mavenClasspath } from '../../../helpers/maven.ts';
import { clientFile, type ClientCommand } from './client-program.ts';

/** Newest first. docs/contributing/tested-versions.md lists these versions. */
export const redissonVersions = ['4.8.0', '3.52.0'] as const;
export const springVersions = [
  { integration: '7.2.0', shedlock: '7.10.1', lettuce: '7.9.0.RELEASE' },
  { integration: '6.5.10', shedlock: '6.10.0', lettuce: '6.6.0.RELEASE' },
] as const;
export type SpringVersion = (typeof springVersions)[number];

/** The versions for slow tests: the newest, or all with `FENCEPOST_ALL_VERSIONS=1`. */
export function selectedVersions<T>(versions: readonly T[]): readonly T[] {
  return process.env.FENCEPOST_ALL_VERSIONS === '1' ? versions : versions.slice(0, 1);
}

export interface JavaThread {
  /** Resolves with the owner when the thread has the lock. Without a lease, the library renews it. */
  acquire(kind: string, name: string, leaseMs?: number): Promise<string>;
  /** Renews or checks the thread's last hold, and rejects if it is lost. */
  check(): Promise<string>;
  /** Releases the thread's last hold. */
  release(): Promise<string>;
}

export interface Jvm {
  thread(): JavaThread;
  /** Acquires on a new thread. */
  acquire: JavaThread['acquire'];
  signal(name: 'SIGSTOP' | 'SIGCONT'): void;
  /** Sends SIGKILL. Pending commands never settle. */
  kill(): Promise<void>;
}

async function javaCommand(
  properties: Readonly<Record<string, string>>,
  args: readonly string[],
): Promise<ClientCommand> {
  const classpath = await mavenClasspath(clientFile('jvm-locks'), properties);
  return { file: 'java', args: [...lightJvmOptions, '-Xmx128m', '-cp', classpath, ...args] };
}

export function redissonCommand(
  version: string,
  { target, servers }: Pick<Lab, 'target' | 'servers'>,
  watchdogMs: number,
): Promise<ClientCommand> {
  const topology = /^redis\+(\w+):/.exec(target)?.[1] ?? 'single';
  const nodes = servers
    .filter(({ name }) => topology !== 'sentinel' || name.startsWith('sentinel'))
    .map(({ port }) => `127.0.0.1:${port}`);
  const args = ['RedissonLocks', String(watchdogMs), topology, ...nodes];
  return javaCommand({ 'redisson.version': version }, args);
}

/** `target` is the URL of a Redis, PostgreSQL or MariaDB lab. */
export function springCommand(
  { integration, shedlock, lettuce }: SpringVersion,
  target: string,
  timeZone = 'UTC',
): Promise<ClientCommand> {
  const properties = {
    'spring-integration.version': integration,
    'shedlock.version': shedlock,
    'lettuce.version': lettuce,
  };
  return javaCommand(properties, [`-Duser.timezone=${timeZone}`, 'SpringLocks', javaUrl(target)]);
}

export function shedLockZooKeeperCommand(
  version: string,
  { servers }: Lab,
): Promise<ClientCommand> {
  const args = ['ShedLockZooKeeper', `127.0.0.1:${servers[0]?.port ?? 0}`];
  return javaCommand({ 'shedlock-zookeeper.version': version }, args);
}

export async function coordinationCommand(address: string): Promise<ClientCommand> {
  const classpath = await mavenClasspath(clientFile('jvm-locks'), { 'curator.version': '5.9.0' });
  const path = [classpath, '/usr/share/java/zookeeper-recipes-lock.jar'].join(delimiter);
  return { file: 'java', args: [...lightJvmOptions, '-cp', path, 'CoordinationLocks', address] };
}

function javaUrl(target: string): string {
  const { protocol, host, pathname, username } = new URL(target);
  if (protocol === 'redis:') return target;
  const driver = protocol === 'postgres:' ? 'postgresql' : 'mariadb';
  return `jdbc:${driver}://${host}${pathname}?user=${username}`;
}

/** Starts a JVM that is killed when the current test ends. */
export async function startJvmForTest(command: ClientCommand): Promise<Jvm> {
  const jvm = await startJvm(command);
  onTestFinished(() => jvm.kill());
  return jvm;
}

/** @throws {Error} with the JVM's stderr if it exits before it is ready */
export async function startJvm({ file, args, env }: ClientCommand): Promise<Jvm> {
  const child = spawn(file, args, { stdio: 'pipe', env: { ...process.env, ...env } });
  const closed = once(child, 'close');
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const pending = new Map<string, (words: readonly string[]) => void>();
  createInterface(child.stdout).on('line', (line) => {
    const [id = '', ...words] = line.split(' ');
    pending.get(id)?.(words);
  });
  const reply = (id: string): Promise<readonly string[]> =>
    new Promise((resolve) => pending.set(id, resolve));
  const isReady = await Promise.race([reply('ready').then(() => true), closed.then(() => false)]);
  if (!isReady) throw new Error(`The JVM exited: ${stderr}`);

  let isKilled = false;
  void closed.then(() => {
    if (isKilled) return;
    for (const settle of pending.values()) settle(['error', `the program exited: ${stderr}`]);
  });

  let lastId = 0;
  const thread = (): JavaThread => {
    const label = `thread-${++lastId}`;
    const send = async (command: string): Promise<string> => {
      if (child.exitCode !== null) throw new Error(`${command}: the program exited: ${stderr}`);
      const id = String(++lastId);
      child.stdin.write(`${id} ${label} ${command}\n`);
      const [status, ...words] = await reply(id);
      if (status !== 'ok') throw new Error(`${command}: ${words.join(' ')}`);
      return words.join(' ');
    };
    return {
      acquire: (kind, name, leaseMs = 0) => send(`acquire ${kind} ${name} ${leaseMs}`),
      check: () => send('check'),
      release: () => send('release'),
    };
  };
  return {
    thread,
    acquire: (...request) => thread().acquire(...request),
    signal: (name) => void child.kill(name),
    async kill() {
      isKilled = true;
      child.kill('SIGKILL');
      await closed;
    },
  };
}
