/** Benchmarks what saves time in `fencepost test`: process reuse and `--jobs`. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compare, type Bench, type Contestant, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';

export const fromRoot = (path: string): string =>
  fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const startMs = 5000;

export async function inFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
  try {
    return await work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @throws {Error} the test does not pass, or has too few trials */
function passingTest(
  folder: string,
  file: string,
  minTrials: number,
  ...args: string[]
): Contestant['measure'] {
  return async (build) => {
    const out = join(folder, 'runs');
    const run = fencepost(build, ['test', file, '--lab', '--out', out, ...args]);
    const sample = await measure({ ...run, env: { START_MS: String(startMs) } });
    const { trials } = JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as {
      trials: unknown[];
    };
    if (trials.length < minTrials) throw new Error(`${file} had only ${trials.length} trials`);
    return sample;
  };
}

/** It connects to no server before its first request. */
async function startOfWallet(): Promise<Sample> {
  const startedMs = performance.now();
  const env = { START_MS: String(startMs), PORT: '0', DATABASE_URL: 'postgres://db.invalid/' };
  const child = spawn(process.execPath, [fromRoot('test/programs/apps/wallet.js')], { env });
  await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
  if (!child.kill()) throw new Error('wallet.js did not start');
  return { ms: performance.now() - startedMs };
}

export const appReuse: Bench = {
  name: 'app-reuse',
  about: 'the default test of a correct service that takes 5 s to start, beside one start',
  run: (options) =>
    inFolder((folder) => {
      const test = passingTest(folder, fromRoot('test/programs/apps/wallet.yaml'), 20);
      const subject = { name: 'test --lab', goal: { ratio: 15 }, measure: test };
      return compare(
        'app-reuse',
        { name: 'one start', measure: startOfWallet },
        [subject],
        options,
      );
    }),
};

export const appSpring: Bench = {
  name: 'app-spring',
  about: 'the Spring Boot example with a trigger, beside app.reuse: false (needs Java and Maven)',
  run: (options) =>
    inFolder((folder) => {
      cpSync(fromRoot('scenarios/apps/spring-orders'), folder, { recursive: true });
      execFileSync(join(folder, 'build.sh'));
      const [reusing, restarting] = [
        join(folder, 'on-request.yaml'),
        join(folder, 'restarts.yaml'),
      ];
      writeFileSync(
        restarting,
        readFileSync(reusing, 'utf8').replace('app:', 'app:\n  reuse: false'),
      );
      const peer = { name: 'reuse: false', measure: passingTest(folder, restarting, 20) };
      const subject = {
        name: 'test --lab',
        goal: { ratio: 0.25 },
        measure: passingTest(folder, reusing, 20),
      };
      return compare('app-spring', peer, [subject], options);
    }),
};

export const appJobs: Bench = {
  name: 'app-jobs',
  about:
    'the default test of a queue worker that recovers jobs every 20 s, with --jobs 4 beside --jobs 1',
  run: (options) =>
    inFolder((folder) => {
      const test = (jobs: string) =>
        passingTest(folder, fromRoot('test/programs/apps/queue-worker.yaml'), 10, '--jobs', jobs);
      const subject = { name: '--jobs 4', goal: { ratio: 0.4 }, measure: test('4') };
      return compare('app-jobs', { name: '--jobs 1', measure: test('1') }, [subject], options);
    }),
};

function slotsTest(folder: string, variants: readonly string[]): Contestant['measure'] {
  const file = join(folder, `${variants.join('-')}.yaml`);
  const command = [JSON.stringify(fromRoot('test/programs/apps/slots.js')), ...variants].join(', ');
  writeFileSync(
    file,
    readFileSync(fromRoot('test/programs/apps/slots.yaml'), 'utf8').replace('slots.js', command),
  );
  return passingTest(folder, file, 4);
}

/** The slowest of six tests, three at a time, beside six busy processes. */
function underLoad(loops: 'on' | 'off'): Contestant['measure'] {
  const file = fromRoot('test/programs/apps/background-loops/fencepost.app.yaml');
  return async (build) => {
    // The kernel shares the processors among sessions, so each gets its own.
    const spin = 'const parent = process.ppid; while (process.ppid === parent);';
    const busy = Array.from({ length: 6 }, () =>
      spawn(process.execPath, ['-e', spin], { detached: true, stdio: 'ignore' }),
    );
    const three = (): Promise<Sample[]> =>
      Promise.all(
        [1, 2, 3].map(() =>
          inFolder((folder) =>
            measure({
              ...fencepost(build, ['test', file, '--lab', '--out', folder]),
              env: { LOOPS: loops },
            }),
          ),
        ),
      );
    try {
      return [...(await three()), ...(await three())].reduce((a, b) => (a.ms > b.ms ? a : b));
    } finally {
      for (const child of busy) child.kill();
    }
  };
}

export const appLoad: Bench = {
  name: 'app-load',
  about:
    'the slowest of six tests on a busy machine, beside the same without loops (needs python3-psycopg)',
  run: (options) =>
    compare(
      'app-load',
      { name: 'no loops', measure: underLoad('off') },
      [
        {
          name: 'loops',
          goal: { ratio: 2, peakMib: 300 },
          measure: underLoad('on'),
        },
      ],
      options,
    ),
};

export const appLoops: Bench = {
  name: 'app-loops',
  about: 'the default test of a service with three background loops, beside the same without them',
  run: (options) =>
    inFolder((folder) => {
      const subject = {
        name: 'loops',
        goal: { ratio: 1.5, peakMib: 300 },
        measure: slotsTest(folder, ['loops', 'late-loop']),
      };
      return compare(
        'app-loops',
        { name: 'no loops', measure: slotsTest(folder, ['plain']) },
        [subject],
        options,
      );
    }),
};
