/** Process reuse, snapshots and `--jobs` must not change a verdict. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import {
  expectExit,
  fixture,
  mailer,
  pidLog,
  pointId,
  scratchFolder,
  service,
  startTest,
} from '../../helpers/app-harness.ts';
import { redisJob } from '../../e2e/app/ordering-jobs.ts';
import { lastTen, slots, wallet } from '../../e2e/app/wallet.ts';

/** A further set of servers has its own processes, and may start a trial before it is known to equal another. */
const oneSet = ['--jobs', '1'];

const outcomes = ({ trials }: Pick<Awaited<ReturnType<typeof expectExit>>, 'trials'>) =>
  trials.map(({ id, outcome }) => [id, outcome]);

it.each([
  ['remembers-empty', 0, lastTen],
  ['caches', 0, {}],
  ['caches unchecked', 1, {}],
])('gives "%s" the same results with and without reuse', async (variants, exitCode, rest) => {
  const run = (reuse: boolean) =>
    expectExit(
      exitCode,
      wallet(variants, { app: { reuse }, ...rest }).spec,
      '--max-pairs',
      '3',
      ...oneSet,
    );
  expect(outcomes(await run(true))).toEqual(outcomes(await run(false)));
});

it('reuses a service that creates its tables at start-up', async () => {
  const { spec, starts } = wallet('migrates', { prepare: [] });
  const { trials } = await expectExit(0, spec, ...oneSet);
  expect(starts()).toBeLessThan(trials.length / 2);
});

it('finds the bug of a service that creates its tables at start-up', async () => {
  const { findings } = await expectExit(
    1,
    wallet('migrates unchecked', { prepare: [] }).spec,
    '--max-pairs',
    '0',
  );
  expect(findings).toMatchObject([
    { invariant: 'same-as-serial', fault: 'pause', confirmed: true },
  ]);
});

it('reuses a service on MySQL, with setup before every trial', async () => {
  const dependencies = { db: { type: 'mysql' }, mail: { type: 'http' } };
  const { spec, starts } = wallet('', { dependencies, ...lastTen });
  const { trials } = await expectExit(0, spec, '--max-pairs', '10');
  expect(starts()).toBeLessThan(trials.length);
});

it('replaces the processes that a fault has ended', async () => {
  const { spec, alive } = wallet('', {
    invariants: [
      {
        sql: {
          name: 'balanced',
          on: 'db',
          rows: 0,
          query: 'SELECT * FROM wallet WHERE balance <> 100 - 10 * (SELECT count(*) FROM entry)',
        },
      },
    ],
  });
  const { trials } = await expectExit(0, spec, '--fault', 'crash,stop,cut', '--max-pairs', '0');
  expect(trials.some(({ instances }) => instances.some(({ reused }) => reused))).toBe(true);
  expect(await alive()).toEqual([]);
});

it('runs prepare once, and a setup command for every trial, one trial at a time', async () => {
  const log = join(scratchFolder(), 'steps');
  writeFileSync(log, '');
  const step = (name: string) => [{ command: `echo ${name} >> '${log}'` }];
  const spec = mailer('key', { prepare: step('prepare'), setup: step('setup') });
  const { trials, speedHints } = await expectExit(0, spec, '--jobs', '4', '--max-pairs', '0');
  const steps = readFileSync(log, 'utf8').trim().split('\n');
  expect(steps.filter((name) => name === 'prepare')).toHaveLength(1);
  expect(steps.length).toBeGreaterThan(trials.length + 1);
  expect(speedHints).toHaveLength(1);
  expect(trials.filter(({ shared }) => shared)).toEqual([]);
});

it('finds the bug of a worker with --jobs, and repeats the evidence alone', async () => {
  const { setup, ...spec } = service('queue-worker.js', 'no-key') as ReturnType<typeof service> & {
    setup: object;
  };
  const { trials, findings } = await expectExit(1, { ...spec, prepare: setup }, '--jobs', '3');
  expect(trials.some(({ shared }) => shared)).toBe(true);
  expect(trials.find(({ id }) => id === findings[0]?.trial)?.shared).toBeUndefined();
});

it('sees that a second request waits on the connection of the first', async () => {
  const options = ['--fault', 'overlap', '--max-pairs', '0'];
  const { trials, gapTexts } = await expectExit(0, wallet('').spec, ...options);
  expect(gapTexts).toContainEqual(expect.stringContaining('could not overtake A'));
  const release = trials.find(
    ({ point, variant }) => point.lockEffect === 'release' && variant === 'same-process',
  );
  expect(release).toMatchObject({
    outcome: 'passed',
    blocked: expect.stringContaining('connection') as string,
  });
});

it.each([
  ['jitter', 'DELETE FROM task', false],
  ['jitter catches-up', 'DELETE FROM task', false],
  ['jitter catches-up queues-cleanup', 'DELETE FROM task', true],
  ['jitter awaits-cleanup', 'DELETE FROM task', true],
  ['jitter queues-cleanup', 'DELETE FROM task', true],
  ['racy sweeps', 'SELECT free FROM vacancy', true],
])('holds the timer of "%s" to see whether %s is work: %s', async (variants, text, isWork) => {
  const { code, stdout, stderr } = await startTest(slots(variants).spec, '--list', '-o', 'json')
    .ended;
  expect(code, stdout + stderr).toBe(0);
  const { planned } = JSON.parse(stdout) as AppReport;
  const isPoint = (start: string) => planned.some(({ point }) => point.request.startsWith(start));
  expect([isPoint('UPDATE slot'), isPoint(text)]).toEqual([true, isWork]);
});

it.each(['racy', 'racy loops late-loop'])(
  'finds the race of "%s", whose check reads a view',
  async (variants) => {
    const { findings, equivalent } = await expectExit(1, slots(variants).spec);
    expect(findings).toMatchObject([{ invariant: 'same-as-serial', fault: 'overlap' }]);
    expect(equivalent?.count).toBeGreaterThan(0);
  },
);

// The number of equivalent trials depends on when the timer fires, but no point may be lost.
it('runs or covers every point of "racy sweeps", and shows the write', async () => {
  const { findings, planned, trials, equivalent } = await expectExit(1, slots('racy sweeps').spec);
  expect(findings).toMatchObject([{ invariant: 'same-as-serial', fault: 'overlap' }]);
  expect(JSON.stringify(findings[0]?.steps)).toContain('UPDATE slot');
  const covered = [...trials.map(({ id }) => id), ...(equivalent?.points ?? [])];
  expect(planned.length).toBeGreaterThan(2);
  expect(covered).toEqual(expect.arrayContaining(planned.map(trialId)));
});

it('runs a skipped trial with --only', async () => {
  const ids = ['SELECT * FROM banner', 'SELECT * FROM footer'].map(
    (text) => `overlap:${pointId(text, 'db')}`,
  );
  const { trials } = await expectExit(0, slots('caches').spec, '--only', ids.join());
  expect(outcomes({ trials })).toEqual(ids.map((id) => [id, 'passed']));
});

it('names the table that shows why a process is not reused', async () => {
  const query = 'SELECT * FROM slot WHERE taken > 1';
  const invariants = [{ sql: { name: 'one-slot', on: 'db', query, rows: 0 } }];
  const { speedHints } = await expectExit(0, slots('counts', { invariants }).spec);
  expect(speedHints).toContainEqual(expect.stringContaining('left other data in visit'));
});

it.each([
  ['conditional', 'add', 0],
  ['racy', 'add', 1],
  ['racy', 'add-late', 1],
  ['racy', 'add-lingers', 1],
])(
  'reuses the %s worker of a queue, and gives each its own task (%s)',
  async (variant, add, exitCode) => {
    const pids = pidLog();
    const command = [process.execPath, fixture('task-worker.js'), variant];
    const { trials, planned } = await expectExit(exitCode, {
      version: 1,
      name: 'task-worker',
      app: {
        command,
        mode: 'service',
        env: { REDIS_URL: '${data.url}', PID_FILE: pids.file },
        trigger: { command: [...command, add] },
      },
      dependencies: { data: { type: 'redis' } },
      invariants: [
        {
          command: { name: 'one-bonus', run: 'redis-cli -u ${data.url} GET balance', value: '10' },
        },
      ],
    });
    expect(planned.map(({ point }) => point.request).join()).not.toMatch(/heartbeat|BRPOPLPUSH/);
    expect(trials.filter(({ outcome }) => outcome === 'inconclusive')).toEqual([]);
    expect(trials.filter(({ note }) => note?.includes('stopped waiting'))).toEqual([]);
    expect(trials.some(({ instances }) => instances.every(({ reused }) => reused))).toBe(true);
    expect(await pids.alive()).toEqual([]);
  },
);

it('reuses a different B that stores random values', async () => {
  const { spec, starts } = slots('', { app: { b: { trigger: 'POST /banner' } } });
  const { trials } = await expectExit(0, spec);
  expect(trials.at(-1)?.instances.every(({ reused }) => reused)).toBe(true);
  expect(starts()).toBeLessThanOrEqual(9);
});

it.each(['long', 'long loops'])(
  'tests every point of a pair that has taken over its processes: %s',
  async (variants) => {
    const operations = { take: 'POST /slot', grab: 'POST /grab' };
    const { spec, starts } = slots(variants, { app: { trigger: undefined, operations } });
    const { gapTexts, trials } = await expectExit(0, spec, ...oneSet);
    expect(gapTexts.filter((gap) => gap.includes('not run'))).toEqual([]);
    const isOfPair = ({ id }: { id: string }) => id.endsWith(':same-process@take/grab');
    expect(trials.filter(isOfPair)).toHaveLength(24);
    // Two surveys and two double submissions. The other two pairs start nothing.
    expect(starts()).toBeLessThanOrEqual(10);
  },
);

it.each([
  ['declares', [], 0],
  ['declares racy', [], 1],
  ['caches-unused', [], 0],
  ['greets', ['visit'], 0],
])('reuses a process that skips the first request of "%s"', async (variants, ignore, exitCode) => {
  const invariants = [{ serial: { name: 'same-as-serial', ignore } }];
  const { spec, starts } = slots(variants, { invariants });
  const { speedHints, gapTexts, problems } = await expectExit(exitCode, spec);
  expect([speedHints, problems]).toEqual([[], []]);
  expect(starts()).toBeLessThanOrEqual(8);
  expect(gapTexts.join().includes('ignores queue')).toBe(variants.includes('declares'));
});

it.each([
  ['greets', 'INSERT INTO visit', slots],
  ['caches', 'SELECT', wallet],
])('says at once why "%s" needs restarts', async (variants, request, program) => {
  const { stderr, trials } = await expectExit(
    0,
    program(variants).spec,
    '--max-pairs',
    '0',
    ...oneSet,
  );
  expect(stderr).toMatch(new RegExp(`restarting the service.*${request}.*"ignore"`));
  // A process whose acquire has failed has read nothing, so it can be reused.
  expect(trials.filter(({ shared, fault }) => shared && fault !== 'lock-request')).toEqual([]);
});

it('prints a finding before the report, whose headline names it', async () => {
  const { stderr, out } = await expectExit(1, slots('racy').spec, '--fail-fast');
  expect(stderr).toMatch(/overlap:\S+ violated same-as-serial: /);
  const [headline] =
    /<h1.*?<\/h1>/s.exec(readFileSync(join(out, 'latest/report.html'), 'utf8')) ?? [];
  expect(headline).toContain('Both callers got status 200');
  expect(headline).not.toContain('tested');
});

it.each([
  ['announces', true],
  ['registers', false],
])('keeps the process that "%s" at start-up across a setup step: %s', async (variants, isKept) => {
  const { trials } = await expectExit(
    0,
    wallet(variants, lastTen).spec,
    '--max-pairs',
    '0',
    ...oneSet,
  );
  expect(trials.some(({ shared }) => shared)).toBe(isKept);
});

it('compares the declarations of a process that fails its probe', async () => {
  const { gapTexts, speedHints } = await expectExit(0, slots('declares tires').spec);
  expect(speedHints).toContainEqual(expect.stringContaining('also sent'));
  expect(gapTexts.join()).not.toContain('ignores queue');
});

it('--fail-fast runs all the usual trials, each once, if the first operation passes', async () => {
  const operations = { take: 'POST /slot', grab: 'POST /grab' };
  const { spec } = slots('', { app: { trigger: undefined, operations } });
  const usual = await expectExit(0, spec, ...oneSet);
  const fast = await expectExit(0, spec, '--fail-fast', ...oneSet);
  expect(fast.operations).toEqual(usual.operations);
  // It runs the commits last, so fewer of their pairs are known to equal another.
  const ids = fast.trials.map(({ id }) => id);
  expect(ids).toEqual(expect.arrayContaining(usual.trials.map(({ id }) => id)));
  expect(new Set(ids).size).toBe(ids.length);
  expect(fast.gapTexts).toEqual(usual.gapTexts);
});

it.each([
  ['a random value', '$(od -An -N8 -tx8 /dev/urandom)', false],
  ['a fixed value', '7', true],
])('passes a job if prepare writes %s that cannot be copied', async (_, seed, isSideBySide) => {
  const job = {
    ...redisJob('copies-seed', 20_000),
    // The data of a replicated Redis is not copied.
    lock: { system: 'redis', members: 3 },
    dependencies: { psp: { type: 'http', optional: true } },
    prepare: [{ command: `redis-cli -u \${lock.url} SET seed ${seed}` }],
    invariants: [{ serial: { name: 'same-as-serial' } }],
  };
  const { trials, speedHints } = await expectExit(0, job, '--fault', 'overlap', '--jobs', '3');
  expect(trials.some(({ shared }) => shared)).toBe(isSideBySide);
  expect(speedHints).toHaveLength(isSideBySide ? 0 : 1);
});
