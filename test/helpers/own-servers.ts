/**
 * User-managed servers outside any lab. Shell scripts start them, and a context's commands kill and
 * restart them.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll } from 'vitest';
import { reservePorts } from '../../src/lab/ports.ts';
import type { LabProgram } from '../../src/lab/programs.ts';
import { shellQuote } from '../../src/platform/terminal/escape.ts';
import { until } from './until.ts';
import { findEtcd } from '../../src/systems/etcd/lab/program.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';

interface OwnServer {
  readonly name: string;
  readonly port: number;
  readonly program: LabProgram;
  readonly args: readonly string[];
  /** Whether a fault may kill the server. */
  readonly commanded: boolean;
  /** Unquoted shell text appended to the arguments. */
  readonly more?: string;
  readonly promote?: string;
}

export interface OwnServers {
  readonly folder: string;
  readonly target: string;
  readonly servers: readonly OwnServer[];
  /** Reports whether the servers have discovered each other. */
  readonly isSettled?: () => Promise<boolean>;
}

/** Preserves data across a kill and restart. */
const onDisk = ['--save', '', '--appendonly', 'yes'] as const;

const sh = (line: string) => promisify(execFile)('sh', ['-c', line]);
const pidFile = (folder: string, name: string): string => join(folder, `${name}.pid`);
const scriptOf = (folder: string, name: string): string => join(folder, `${name}.sh`);

/** Registers hooks that start and stop the servers. Call the result only inside tests. */
export function useOwnServers(plan: (folder: string) => Promise<OwnServers>): () => OwnServers {
  let own: OwnServers | undefined;
  const servers = (): OwnServers => {
    if (own === undefined) throw new Error('they run only inside tests and hooks');
    return own;
  };
  beforeAll(async () => {
    own = await plan(mkdtempSync(join(tmpdir(), 'fencepost-own-')));
    const { folder } = own;
    for (const server of own.servers)
      writeFileSync(scriptOf(folder, server.name), start(server, folder));
    for (const { name } of own.servers) await sh(`sh ${scriptOf(folder, name)}`);
    await until('all let clients in', async () => (await upOf(servers())).every((up) => up));
    await until('they know each other', () => own?.isSettled?.() ?? true, 60_000);
  });
  afterAll(async () => {
    const { folder, servers: all } = servers();
    for (const { name } of all) await sh(`kill -9 $(cat ${pidFile(folder, name)}) || true`);
    rmSync(folder, { recursive: true, force: true });
  });
  return servers;
}

/** Returns the shell command that kills a server. */
export function killing({ folder }: OwnServers, name: string): string {
  return `kill -9 $(cat ${pidFile(folder, name)})`;
}

/** Returns a shell test for a running server. A zombie does not count as running. */
function running(folder: string, name: string): string {
  return `ps -o stat= -p "$(cat ${pidFile(folder, name)} 2>/dev/null)" 2>/dev/null | grep -q '^[^Z]'`;
}

/** Returns a start script that does nothing if the server is already running. */
function start({ name, program, args, more = '' }: OwnServer, folder: string): string {
  const env = Object.entries(program.env).map(([key, value]) => `export ${key}='${value}'`);
  const pid = pidFile(folder, name);
  return [
    `${running(folder, name)} && exit 0`,
    ...env,
    `nohup '${program.file}' ${args.map(shellQuote).join(' ')} ${more} >>${folder}/${name}.log 2>&1 &`,
    `echo $! > ${pid}`,
    '',
  ].join('\n');
}

/** Reports whether each server is running, in order. */
export async function upOf({ folder, servers }: OwnServers): Promise<readonly boolean[]> {
  const asked = servers.map(({ name }) =>
    sh(running(folder, name)).then(
      () => true,
      () => false,
    ),
  );
  return Promise.all(asked);
}

/** Writes a config file with a `staging` context for the servers and returns its path. */
export function writeContext(own: OwnServers, marks: string): string {
  const { folder, target, servers } = own;
  const file = join(folder, 'config.yaml');
  const commands = servers
    .filter(({ commanded }) => commanded)
    .flatMap(({ name, port, promote }) => [
      `      ${name}:`,
      `        address: 127.0.0.1:${port}`,
      `        kill: ${killing(own, name)}`,
      `        start: sh ${scriptOf(folder, name)}`,
      ...(promote === undefined ? [] : [`        promote: ${promote}`]),
    ]);
  const lines = ['version: 1', 'contexts:', '  staging:', `    target: ${target}`, `    ${marks}`];
  const text = [...lines, ...(commands.length > 0 ? ['    servers:', ...commands] : []), ''];
  writeFileSync(file, text.join('\n'), { mode: 0o600 });
  return file;
}

export async function customEtcd(folder: string): Promise<OwnServers> {
  const program = required(findEtcd(process.env));
  const ports = await portsFor(folder, 6);
  const members = ['etcd-1', 'etcd-2', 'etcd-3'].map((name, index) => ({
    name,
    port: ports[index] ?? 0,
    peer: `http://127.0.0.1:${ports[index + 3] ?? 0}`,
  }));
  const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(',');
  return {
    folder,
    target: `etcd://${members.map(({ port }) => `127.0.0.1:${port}`).join(',')}`,
    servers: members.map(({ name, port, peer }) => ({
      name,
      port,
      program,
      commanded: true,
      args: [
        `--name=${name}`,
        `--data-dir=${folder}/${name}`,
        `--listen-client-urls=http://127.0.0.1:${port}`,
        `--advertise-client-urls=http://127.0.0.1:${port}`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
        `--initial-cluster=${cluster}`,
      ],
    })),
  };
}

export async function ownSentinel(folder: string): Promise<OwnServers> {
  const program = required(findRedis(process.env));
  const ports = await portsFor(folder, 4);
  const [primary = 0, ...others] = ports;
  const watcher = others[2] ?? 0;
  const data = ports.slice(0, 3).map((port, index) => {
    const name = `redis-${index + 1}`;
    mkdirSync(join(folder, name));
    const follow = index === 0 ? [] : ['--replicaof', '127.0.0.1', String(primary)];
    const args = ['--port', String(port), '--dir', join(folder, name), ...onDisk, ...follow];
    return { name, port, program, commanded: true, args };
  });
  const config = join(folder, 'sentinel.conf');
  const directives = [
    `port ${watcher}`,
    `sentinel monitor main 127.0.0.1 ${primary} 1`,
    'sentinel down-after-milliseconds main 1000',
    'sentinel failover-timeout main 4000',
  ];
  writeFileSync(config, `${directives.join('\n')}\n`);
  const sentinel = { name: 'sentinel', port: watcher, program, commanded: false };
  return {
    folder,
    target: `redis+sentinel://127.0.0.1:${watcher}/main`,
    servers: [...data, { ...sentinel, args: [config, '--sentinel'] }],
    // Sentinel polls the primary for replicas every ten seconds.
    isSettled: async () =>
      /status=ok,.*,slaves=2,/.test(await queryRedis(watcher, [['INFO', 'sentinel']])),
  };
}

/**
 * Two Redis servers behind one address, which the promote command moves. A restarted server
 * replicates from the server that has the address.
 */
export async function ownMovingRedis(folder: string): Promise<OwnServers> {
  const program = required(findRedis(process.env));
  const [address = 0, ...ports] = await portsFor(folder, 3);
  const holder = join(folder, 'holder');
  writeFileSync(holder, String(ports[0] ?? 0));
  const forward = `require('net').createServer((client) => {
    const server = require('net').connect(Number(require('fs').readFileSync('${holder}')), '127.0.0.1');
    client.pipe(server).pipe(client);
    client.on('error', () => server.destroy()).on('close', () => server.destroy());
    server.on('error', () => client.destroy()).on('close', () => client.destroy());
  }).listen(${address}, '127.0.0.1')`;
  const node = { file: process.execPath, env: {}, from: 'PATH' };
  const data = ports.map((port, index) => {
    const name = `redis-${index + 1}`;
    mkdirSync(join(folder, name));
    const args = ['--port', String(port), '--dir', join(folder, name), ...onDisk];
    const follow = `$([ $(cat ${holder}) = ${port} ] || echo --replicaof 127.0.0.1 $(cat ${holder}))`;
    const lines = [
      `exec 3<>/dev/tcp/127.0.0.1/${port}`,
      String.raw`printf 'REPLICAOF NO ONE\r\n' >&3 && read -r answer <&3`,
      `echo ${port} > ${holder}`,
    ];
    const promote = join(folder, `${name}.promote`);
    writeFileSync(promote, `${lines.join('\n')}\n`);
    return { name, port, program, commanded: true, args, more: follow, promote: `bash ${promote}` };
  });
  const forwarder = { name: 'address', port: address, program: node, args: ['-e', forward] };
  return {
    folder,
    target: `redis://127.0.0.1:${address}`,
    servers: [...data, { ...forwarder, commanded: false }],
  };
}

function required(program: LabProgram | undefined): LabProgram {
  if (program !== undefined) return program;
  throw new Error('run `fencepost lab install` first');
}

/**
 * Reserves ports that no client can take while a server is down. Removing the folder frees them.
 */
async function portsFor(folder: string, count: number): Promise<readonly number[]> {
  const reserved = await Promise.all(Array.from({ length: count }, () => reservePorts(folder)));
  return reserved.map(([port]) => port);
}
