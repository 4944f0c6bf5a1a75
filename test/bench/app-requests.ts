/** Benchmarks what `fencepost test` costs for many requests, and for large ones. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listenOnLoopback } from '../../src/chaos/proxy/listen.ts';
import {
  compare,
  type Bench,
  type BenchOptions,
  type Contestant,
  type Row,
  type Sample,
} from './bench.ts';
import { fencepost, measure, node } from './child.ts';
import { withLab } from './lab.ts';

const program = fileURLToPath(new URL('../../../test/programs/apps/bulk-job.js', import.meta.url));
const name = 'app-requests';
/** How often `test --list` runs a job. */
const baselineRuns = 4;
const largeMib = 30;
/** By default, MariaDB refuses more than 16 MiB. */
const allowLargePackets = 'SET GLOBAL max_allowed_packet = 67108864';
const oneTrialEach = ['--max-points', '1', '--max-pairs', '1'];

/** Tests bulk-job.js with these arguments. */
type Test = (kind: string, size: number, args: readonly string[]) => Contestant['measure'];

export const appRequests: Bench = {
  name,
  about: 'test of a job with 5,000 Redis writes, and with one request of 30 MiB in each protocol',
  async run(options) {
    const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
    // A stub would let the proxy discard the body.
    const server = await listenOnLoopback(
      createServer((request, response) => request.resume().on('end', () => response.end())),
    );
    const test = testIn(folder, `http://127.0.0.1:${server.endpoint.port}`);
    try {
      return [...(await manyRequests(test, options)), ...(await largeRequests(test, options))];
    } finally {
      await server.close();
      rmSync(folder, { recursive: true, force: true });
    }
  },
};

async function manyRequests(test: Test, options: BenchOptions): Promise<readonly Row[]> {
  const writes = options.sizes.appWrites;
  const fewer = Math.ceil(writes / 10);
  const baselines = await withLab('redis', ({ target }) => {
    const alone = async (): Promise<Sample> => {
      const run = { ...node([program, 'writes', String(writes)]), env: { LOCK_URL: target } };
      let ms = 0;
      for (let count = 0; count < baselineRuns; count += 1) ms += (await measure(run)).ms;
      return { ms };
    };
    const subject = {
      name: `test --list, ${writes} writes`,
      goal: { ratio: 4 },
      measure: test('writes', writes, ['--list']),
    };
    const peer = { name: `${baselineRuns} runs of the job alone`, measure: alone };
    return compare(name, peer, [subject], options);
  });
  const growth = await compare(
    name,
    { name: `${fewer} writes`, measure: test('writes', fewer, oneTrialEach) },
    [
      {
        name: `test, ${writes} writes`,
        goal: { ratio: 12 },
        measure: test('writes', writes, oneTrialEach),
      },
    ],
    options,
  );
  return [...baselines, ...growth];
}

async function largeRequests(test: Test, options: BenchOptions): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const kind of ['redis', 'postgres', 'mysql', 'http']) {
    const sized = (mib: number) => ({
      name: `test, ${mib} MiB to ${kind}`,
      measure: test(kind, mib, oneTrialEach),
    });
    const subject = { ...sized(largeMib), goal: { ratio: 12, peakMib: 300 } };
    rows.push(...(await compare(name, sized(largeMib / 10), [subject], options)));
  }
  return rows;
}

function testIn(folder: string, httpUrl: string): Test {
  const file = join(folder, 'app.yaml');
  return (kind, size, args) => (build) => {
    const data = ['writes', 'redis'].includes(kind)
      ? undefined
      : { type: kind, ...(kind === 'http' && { url: httpUrl }) };
    const app = {
      command: [process.execPath, program, kind, String(size)],
      env: { LOCK_URL: '${lock.url}', DATA_URL: data && '${data.url}' },
    };
    const spec = {
      version: 1,
      name: 'bulk',
      app,
      lock: { system: 'redis' },
      dependencies: { data },
      setup: kind === 'mysql' ? [{ sql: { on: 'data', query: allowLargePackets } }] : [],
    };
    writeFileSync(file, JSON.stringify(spec));
    const consent = kind === 'http' ? ['--allow-writes', 'data'] : [];
    return measure(fencepost(build, ['test', file, '--lab', '--out', folder, ...consent, ...args]));
  };
}
