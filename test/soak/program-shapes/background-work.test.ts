/** Ticks and tasks: other queues, every default fault, caches, and a schedule with a long period. */
import { describe, expect, it } from 'vitest';
import { bonus, causesOf, keptTrials } from '../../e2e/app/background-work.ts';
import { expectExit, service } from '../../helpers/app-harness.ts';

const singles = ['--max-pairs', '0', '--jobs', '1'];
const findsFirst = ['--fault', 'pause', '--fail-fast'];

describe.each([
  ['task poll janitor', 1, undefined],
  ['task threads', 2, undefined],
  ['', 1, 'bullmq-own-lock.js'],
  ['concurrent', 2, 'bullmq-own-lock.js'],
])('the worker "%s" with %i tasks (%s)', (variants, tasks, program) => {
  it('is violated by a pause', async () => {
    const report = await expectExit(1, bonus(variants, tasks, program), ...findsFirst);
    expect(causesOf(report)).toEqual(['write-after-lease']);
  });

  it('passes once it is fixed, and its queue has no points', async () => {
    const spec = bonus(`${variants} fixed`, tasks, program);
    const report = await expectExit(0, spec, '--fault', 'overlap,pause', ...singles);
    expect(report.trials.filter(({ point }) => /mq:|bull:/.test(point.request))).toEqual([]);
    expect(keptTrials(report)).not.toEqual([]);
  });
});

describe.each([
  ['task', 1],
  ['tick', 0],
])('a %s', (kind, tasks) => {
  it('gets lock-request and slow-holder by default', async () => {
    const report = await expectExit(0, bonus(`${kind} fixed renew exits`, tasks), ...singles);
    const passed = report.trials.filter(({ outcome }) => outcome === 'passed');
    expect(passed.map(({ fault }) => fault)).toEqual(
      expect.arrayContaining(['overlap', 'pause', 'lock-request', 'slow-holder']),
    );
    expect(passed.map(({ renewal }) => renewal)).toContain('renews');
  });

  it('violates lock-renewed if it must renew, whatever pause it tolerates', async () => {
    const spec = {
      ...bonus(`${kind} fixed`, tasks),
      lock: { system: 'redis', mustRenew: true },
      tolerate: [{ invariant: 'same-as-serial', fault: 'pause', reason: 'pauses are rare' }],
    };
    const report = await expectExit(1, spec, '--fault', 'slow-holder');
    expect(causesOf(report)).toContain('not-renewed');
  });

  it('has its bug found although a kept process would skip the work', async () => {
    const report = await expectExit(
      1,
      bonus(`${kind} cache`, tasks),
      '--fault',
      'pause',
      ...singles,
    );
    expect(causesOf(report)).toEqual(['write-after-lease']);
    expect(keptTrials(report)).toEqual([]);
  });

  it('keeps the writes after its release as data and as points', async () => {
    const spec = bonus(`${kind} fixed late`, tasks);
    const report = await expectExit(1, spec, '--fault', 'overlap', ...singles);
    const violated = report.trials.filter(({ outcome }) => outcome === 'violated');
    expect(violated.map(({ point }) => point.request)).toEqual(['SET runs']);
  });
});

it('exits 3 before the first trial if B cannot have a task of its own', async () => {
  const spec = bonus('task repeat', 1);
  const invariants = spec.invariants.slice(1);
  const { problems, trials } = await expectExit(3, { ...spec, invariants }, ...singles);
  expect(trials).toEqual([]);
  expect(problems[0]?.message).toMatch(/^B has no task of its own, because .* granted-once/);
});

describe('a worker whose second task violates an invariant without a fault', () => {
  const worker = (unit: string) => service('queue-worker.js', 'no-key', { app: { unit } });

  it('exits 3 with the line to add if the file says task', async () => {
    const { problems, trials } = await expectExit(3, worker('task'), ...findsFirst);
    expect(trials).toEqual([]);
    expect(problems).toMatchObject([{ code: 'unit-differs' }]);
    expect(problems[0]?.hint).toMatch(/: unit: term$/);
  });

  it('is convicted with one task if the file says term', async () => {
    await expectExit(1, worker('term'), ...findsFirst);
  });
});

it('does not test the own lock of a worker as a term, in which B never has work', async () => {
  const spec = bonus('task', 1);
  const app = { ...spec.app, unit: 'term', timeout: '5s' };
  expect((await expectExit(3, { ...spec, app }, ...findsFirst)).codes).toEqual(['no-work']);
});

it('uses one tick of both instances if the period is long', async () => {
  const periodMs = 12_000;
  const spec = bonus('tick');
  Object.assign(spec.app.env, { PERIOD_MS: periodMs });
  const report = await expectExit(1, spec, '--fail-fast', '--jobs', '1');
  expect(report.trials).toMatchObject([{ fault: 'pause', expiry: 'natural', takeover: true }]);
  expect(causesOf(report)).toEqual(['write-after-lease']);
});

it.each([
  ['a unit', bonus('task', 1), { unit: 'tick' }, undefined, 'unit-differs'],
  ['a lock', bonus('tick'), { unit: 'tick', period: '1s' }, ['lock:*', 'other'], 'lock-not-taken'],
])('exits 3 if the program contradicts %s in its file', async (_, spec, keys, name, code) => {
  const app = { ...spec.app, ...keys, timeout: '5s' };
  expect((await expectExit(3, { ...spec, app, lock: { ...spec.lock, name } })).codes).toEqual([
    code,
  ]);
});
