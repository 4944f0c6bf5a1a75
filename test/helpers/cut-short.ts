/** Kills or stops a run at an exact point, without a watchdog, and then heals it. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { z } from 'zod';
import { openProcessReader } from '../../src/base/platform/processes/process-evidence.ts';
import { fencepost } from './fencepost.ts';
import { redisDo } from './redis.ts';
import type { LabHandle } from './servers.ts';
import { until } from './until.ts';
import { processesWith } from './state-folder.ts';

const program = fileURLToPath(new URL('../fixtures/run-until.mjs', import.meta.url));
const scenarioFile = (name: string): string =>
  fileURLToPath(new URL(`../../scenarios/${name}.yaml`, import.meta.url));

/** The number of interruption points of each kind. */
const countsShape = z.object({ step: z.int().positive(), write: z.int().positive() });
export type MomentCounts = z.output<typeof countsShape>;

export type Signal = 'SIGKILL' | 'SIGSTOP';

/** Runs the scenario to completion and counts its interruption points. */
export async function countMoments(server: LabHandle, scenario: string): Promise<MomentCounts> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-moments-'));
  const { stdout, ended } = start(server, scenario, folder, 'none', 'SIGKILL');
  expect(await ended).toBe(0);
  rmSync(folder, { recursive: true });
  return countsShape.parse(JSON.parse(stdout()));
}

/** Interrupts a run at `moment`, heals, and expects the server and machine to be restored. */
export async function expectHealed(
  server: LabHandle,
  scenario: string,
  moment: string,
  signal: Signal,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-cut-short-'));
  const before = await restingContent(server);
  const { pid, ended } = start(server, scenario, folder, moment, signal);
  if (signal === 'SIGKILL') expect(await ended).toBe('SIGKILL');
  else await until('it is stopped', () => isStopped(pid), 60_000);
  const healed = await fencepost(['heal'], { XDG_STATE_HOME: folder });
  expect(healed, healed.stderr).toMatchObject({ code: 0 });
  await until('no process is left', () => processesWith(folder).length === 0);
  expect(readdirSync(join(folder, 'fencepost', 'journals'))).toEqual([]);
  // A killed worker's records may remain until its lease or session expires.
  await until(`${scenario} left nothing after ${moment}`, async () => {
    const now = await contentOf(server);
    return now === before;
  });
  expect(await fencepost(['heal'], { XDG_STATE_HOME: folder })).toMatchObject({ stdout: '' });
  rmSync(folder, { recursive: true });
}

function start(
  { target }: LabHandle,
  scenario: string,
  folder: string,
  moment: string,
  signal: Signal,
): {
  readonly pid: number;
  readonly stdout: () => string;
  readonly ended: Promise<number | string | null>;
} {
  const args = [program, scenarioFile(scenario), target, folder, moment, signal];
  const env = { ...process.env, XDG_STATE_HOME: folder };
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  const ended = new Promise<number | string | null>((resolve) => {
    child.once('close', (code, by) => {
      resolve(by ?? code);
    });
  });
  return { pid: child.pid ?? 0, stdout: () => text, ended };
}

async function isStopped(pid: number): Promise<boolean> {
  const facts = await openProcessReader().read(pid);
  if (facts === undefined || facts.state === 'Z') throw new Error('it ended instead');
  return facts.state === 'T';
}

/** Returns the server contents after the previous run's leases have expired. */
async function restingContent(server: LabHandle): Promise<string> {
  const port = server.lab.servers[0]?.port ?? 0;
  if (server.lab.spec.system === 'etcd') {
    await until('no lease is left', async () => (await leasesOf(port)) === undefined, 30_000);
  }
  return contentOf(server);
}

/** Returns a comparable summary of the server contents. */
async function contentOf(server: LabHandle): Promise<string> {
  const port = server.lab.servers[0]?.port ?? 0;
  const { system } = server.lab.spec;
  if (system === 'redis') return (await redisDo(server, ['DBSIZE'], ['DEBUG', 'DIGEST'])).join(' ');
  if (system !== 'etcd')
    return /Node count: \d+/.exec(await queryZooKeeper(port))?.[0] ?? 'no answer';
  const { kvs } = z
    .object({ kvs: z.unknown().optional() })
    .parse(await queryEtcd(port, 'kv/range', { key: 'AA==', range_end: 'AA==' }));
  return JSON.stringify([kvs, await leasesOf(port)]);
}

async function queryEtcd(port: number, path: string, body: object): Promise<unknown> {
  const url = `http://127.0.0.1:${port}/v3/${path}`;
  const reply = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  return reply.json();
}

async function leasesOf(port: number): Promise<unknown> {
  const { leases } = z
    .object({ leases: z.unknown().optional() })
    .parse(await queryEtcd(port, 'lease/leases', {}));
  return leases;
}

function queryZooKeeper(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect(port, '127.0.0.1', () => socket.write('srvr'));
    socket.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
    socket.once('close', () => {
      resolve(text);
    });
    socket.once('error', reject);
  });
}
