/** Measures how much `watch --record` slows down other clients, and how many grants it records. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';
import { until } from '../helpers/until.ts';
import { compare, type Bench, type BenchOptions, type Contestant, type Row } from './bench.ts';
import { inspect, measure } from './child.ts';
import { withLab } from './lab.ts';

const holdMs = 50;
const tickMs = 5;
/** A watch runs for hours, so the time in which its code is still being compiled is left out. */
const warmUpMs = 8000;
const cases = [
  { grantsPerSecond: 2000, pipeline: 1 },
  // With a pipeline, the server limits the rate, and the clients leave processor time to the watch.
  { grantsPerSecond: 2000, pipeline: 32 },
  // This is more than `watch` tracks.
  { grantsPerSecond: 10_000, pipeline: 1 },
];

interface Load {
  readonly port: number;
  readonly grantsPerSecond: number;
  readonly pipeline: number;
  readonly requests: number;
}

export const redisWatch: Bench = {
  name: 'redis-watch',
  about:
    'redis-benchmark on other keys while locks change hands, with and without `watch --record`',
  run: ({ sizes, ...options }) =>
    withLab('redis', async (_lab, port) => {
      const rows: Row[] = [];
      for (const { grantsPerSecond, pipeline } of cases) {
        const requests = Math.ceil(sizes.redisKeys * (pipeline === 1 ? 0.3 : 3));
        const load = { port, grantsPerSecond, pipeline, requests };
        const peer: Contestant = { name: 'no watch', measure: () => runLoad(load) };
        const name = `redis-watch, ${grantsPerSecond} grants/s, pipeline ${pipeline}`;
        rows.push(
          ...(await compare(name, peer, [watched(load, options.tell), subscribed(load)], options)),
        );
      }
      return rows;
    }),
};

/** Receives the invalidations and discards them. It reads no key, so no watch can cost less. */
const subscriber = String.raw`
const socket = require('node:net').connect(Number(process.argv[1]), '127.0.0.1');
socket.write('HELLO 3\r\nCLIENT TRACKING ON BCAST PREFIX lock:\r\n');
socket.on('data', (bytes) => bytes.includes('+OK') && console.log('tracking'));`;

function subscribed(load: Load): Contestant {
  return {
    name: 'bare subscriber',
    async measure() {
      const child = spawn(process.execPath, ['-e', subscriber, String(load.port)]);
      try {
        await once(child.stdout, 'data', { signal: AbortSignal.timeout(10_000) });
        const { ms } = await runLoad(load);
        return { ms, ...inspect(child.pid ?? 0) };
      } finally {
        child.kill('SIGKILL');
      }
    },
  };
}

function watched(load: Load, tell: BenchOptions['tell']): Contestant {
  return {
    name: 'watch --record',
    goal: { ratio: 1.05, peakMib: 150 },
    async measure({ program }) {
      const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
      const file = join(folder, 'locks.jsonl');
      const count = (pattern: RegExp): number =>
        existsSync(file) ? (readFileSync(file, 'utf8').match(pattern)?.length ?? 0) : 0;
      const args = [
        'watch',
        'lock:*',
        '--target',
        `redis://127.0.0.1:${load.port}`,
        '--record',
        file,
      ];
      await queryRedis(load.port, [['SET', 'lock:first', randomUUID()]]);
      const child = spawn(process.execPath, [program, ...args], { stdio: 'ignore' });
      const closed = once(child, 'close');
      try {
        await until('the watch has started', () => count(/"kind":"seen"/g) > 0);
        const { ms, grants } = await runLoad(load, warmUpMs);
        await sleep(holdMs * 4);
        const usage = inspect(child.pid ?? 0);
        child.kill();
        await closed;
        const [taken, missed, gaps] = [/"taken"/g, /"missed"/g, /"gap"/g].map(count);
        tell(
          `  of ${grants} grants, ${taken} recorded and ${missed} marked as missed; gaps: ${gaps}`,
        );
        return { ms, ...usage };
      } finally {
        child.kill('SIGKILL');
        rmSync(folder, { recursive: true, force: true });
      }
    },
  };
}

/** Times redis-benchmark, while another client takes a new lock for each grant. */
async function runLoad(
  { port, grantsPerSecond, pipeline, requests }: Load,
  delayMs = 0,
): Promise<{ ms: number; grants: number }> {
  const server = findRedis(process.env);
  if (server === undefined) throw new Error('no redis-benchmark: run `fencepost lab install`');
  const file = join(dirname(server.file), 'redis-benchmark');
  // A client library would take more processor time than the watch.
  const socket = connect({ port, host: '127.0.0.1', noDelay: true }).resume();
  const hold = async (keys: readonly string[]): Promise<void> => {
    socket.write(keys.map((key) => `SET ${key} ${randomUUID()} NX PX 30000\r\n`).join(''));
    await sleep(holdMs);
    socket.write(keys.map((key) => `DEL ${key}\r\n`).join(''));
  };
  const holds: Promise<void>[] = [];
  const startedMs = performance.now();
  let grants = 0;
  const timer = setInterval(() => {
    const due = Math.floor(((performance.now() - startedMs) / 1000) * grantsPerSecond);
    const keys = Array.from({ length: due - grants }, (_, at) => `lock:${grants + at}`);
    grants = due;
    if (keys.length > 0) holds.push(hold(keys));
  }, tickMs);
  try {
    await sleep(delayMs);
    const args = ['-h', '127.0.0.1', '-p', port, '-t', 'set', '-r', 10_000, '-n', requests, '-q'];
    const { ms } = await measure({
      file,
      env: server.env,
      args: [...args, '-P', pipeline].map(String),
    });
    return { ms, grants };
  } finally {
    clearInterval(timer);
    await Promise.all(holds);
    await once(socket.end(), 'close');
  }
}
