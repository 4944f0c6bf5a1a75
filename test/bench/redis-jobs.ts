/** Benchmarks `ls --stuck` on Sidekiq locks whose jobs are spread over a long queue. */
import { Redis } from 'ioredis';
import { compare, type Bench, type Contestant } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';
import { command, fill, hex } from './redis-fill.ts';

const jobsPerLock = 100;
/** A lost job is the worst case, because the whole queue is read twice. */
const jobsPerLostJob = 10_000;

export const redisJobs: Bench = {
  name: 'redis-jobs',
  about: 'ls --stuck with 1,000 job locks and 100,000 queued jobs, beside ls; best with --against',
  run: ({ sizes, ...options }) =>
    withLab(
      'redis',
      async ({ target }, port) => {
        await fill(port, Math.ceil(sizes.redisKeys / 10), job);
        const list = (...args: readonly string[]): Contestant['measure'] => {
          return (build) => measure(fencepost(build, ['ls', '--target', target, ...args], 1));
        };
        const slowestRequest = (...args: readonly string[]): Contestant['measure'] => {
          return async (build) => ({ ms: await slowestMs(port, () => list(...args)(build)) });
        };
        const times = await compare(
          'redis-jobs',
          { name: 'ls', measure: list() },
          [{ name: 'ls --stuck', measure: list('--stuck') }],
          options,
        );
        const requests = await compare(
          'redis-jobs',
          { name: 'that of ls', measure: slowestRequest() },
          [{ name: 'slowest request', goal: { ms: 10 }, measure: slowestRequest('--stuck') }],
          options,
        );
        return [...times, ...requests];
      },
      { 'slowlog-log-slower-than': '100', 'slowlog-max-len': '100000' },
    ),
};

function job(n: number): string {
  const [jid, digest] = [hex(n) + hex(n + 1) + hex(n + 2), `uniquejobs:${hex(n).repeat(4)}`];
  const takenAtS = String(Math.floor(Date.now() / 1000) - 600);
  const payload = {
    retry: true,
    queue: 'default',
    class: 'SyncLedger',
    args: [n, `account-${hex(n)}`],
    jid,
    created_at: takenAtS,
    enqueued_at: takenAtS,
    lock: 'until_executed',
    lock_digest: digest,
  };
  return [
    n === 0 ? command('SADD', 'queues', 'default') : '',
    n % jobsPerLock === 0 ? command('HSET', `${digest}:LOCKED`, jid, takenAtS) : '',
    n % jobsPerLostJob === 0 ? '' : command('LPUSH', 'queue:default', JSON.stringify(payload)),
  ].join('');
}

/** The server's own time for the slowest command that it runs during `work`. */
async function slowestMs(port: number, work: () => Promise<unknown>): Promise<number> {
  const raw = new Redis({ host: '127.0.0.1', port });
  try {
    await raw.slowlog('RESET');
    await work();
    const entries = (await raw.slowlog('GET', -1)) as [id: number, atS: number, tookUs: number][];
    return entries.reduce((max, [, , tookUs]) => Math.max(max, tookUs), 100) / 1000;
  } finally {
    raw.disconnect();
  }
}
