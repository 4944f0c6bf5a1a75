/** Measures the processor time that `--sample` costs a server, near the load at which it is refused. */
import { readFileSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { compare, type Bench, type BenchOptions, type Row } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';

const sampleMs = 5000;
const tickMs = 2;
const redisLoads = [
  { commandsPerSecond: 500, valueBytes: 20 },
  { commandsPerSecond: 8000, valueBytes: 20 },
  { commandsPerSecond: 200, valueBytes: 3000 },
];

export const sampleCost: Bench = {
  name: 'sample',
  about: "the server's processor time during `ls --stuck`, with and without `--sample 5s`",
  async run(options) {
    const rows: Row[] = [];
    for (const load of redisLoads) rows.push(...(await onRedis(load, options)));
    for (const sessions of [10, 90]) rows.push(...(await onPostgres(sessions, options)));
    return rows;
  },
};

/** Both contestants last equally long. Their time is that of the server's processor. */
function compareCost(
  name: string,
  target: string,
  serverCpuMs: () => number,
  options: BenchOptions,
): Promise<readonly Row[]> {
  const contestant = (label: string, flags: readonly string[]) => ({
    name: label,
    async measure(build: BenchOptions['build']) {
      const beforeMs = serverCpuMs();
      const args = ['ls', 'lock:*', '--stuck', '--observe=off', '--target', target, ...flags];
      await Promise.all([measure(fencepost(build, args, 0)), sleep(sampleMs + 3000)]);
      return { ms: serverCpuMs() - beforeMs };
    },
  });
  const sampled = contestant('server CPU, sampled', [`--sample=${sampleMs}ms`]);
  return compare(name, contestant('not sampled', []), [sampled], options);
}

function onRedis(
  { commandsPerSecond, valueBytes }: (typeof redisLoads)[number],
  options: BenchOptions,
): Promise<readonly Row[]> {
  return withLab('redis', async ({ target, servers }, port) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }).resume();
    // Redis prints a byte that is not ASCII as four characters, which takes the longest.
    const command = `*3\r\n$3\r\nSET\r\n$7\r\ncache:7\r\n$${valueBytes}\r\n${'é'.repeat(valueBytes / 2)}\r\n`;
    const startedMs = performance.now();
    let sent = 0;
    const timer = setInterval(() => {
      const due = Math.floor(((performance.now() - startedMs) / 1000) * commandsPerSecond);
      socket.write(command.repeat(due - sent));
      sent = due;
    }, tickMs);
    try {
      const name = `sample, Redis, ${commandsPerSecond} commands/s of ${valueBytes} bytes`;
      return await compareCost(name, target, () => cpuMsOf(servers[0]?.pid ?? 0), options);
    } finally {
      clearInterval(timer);
      socket.destroy();
    }
  });
}

function onPostgres(sessions: number, options: BenchOptions): Promise<readonly Row[]> {
  return withLab('postgres', async ({ target, servers }) => {
    const clients = Array.from({ length: sessions }, () => new pg.Client(target));
    try {
      for (const client of clients) await client.connect();
      await Promise.all(clients.map((client) => client.query(`SELECT '${'x'.repeat(300)}'`)));
      const name = `sample, PostgreSQL, ${sessions} sessions`;
      return await compareCost(name, target, () => endedChildrenMs(servers[0]?.pid ?? 0), options);
    } finally {
      await Promise.all(clients.map((client) => client.end()));
    }
  });
}

/** Of all its threads, from the scheduler's count of nanoseconds. */
function cpuMsOf(pid: number): number {
  return readdirSync(`/proc/${pid}/task`)
    .map((task) => Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10))
    .reduce((sum, nanoseconds) => sum + nanoseconds / 1e6, 0);
}

/** PostgreSQL has a process for each session, which its parent accounts for when it has ended. */
function endedChildrenMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // Fields 16 and 17 (cutime, cstime), in hundredths of a second.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return 10 * (Number(fields[13]) + Number(fields[14]));
}
