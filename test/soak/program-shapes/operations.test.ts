/** `before`, `after`, `operations`, `replicas` and `companions`, each with a faulty and a correct shop. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { allSavedText, expectExit, scratchFolder } from '../../helpers/app-harness.ts';
import {
  counters,
  edit,
  login,
  passwords,
  secondCustomer,
  shop,
  shopCommand,
} from '../../e2e/app/shop.ts';

const buying = { ...login, trigger: 'POST /buy' };
const tested = ({ operations = [] }: AppReport) =>
  Object.fromEntries(
    operations.flatMap(({ A, B, outcome }) =>
      outcome === 'no-conflict' ? [] : [[`${A}/${B}`, outcome]],
    ),
  );

describe('before', () => {
  it('finds a double submission under a released trial ID', async () => {
    const { findings, operations } = await expectExit(
      1,
      shop('racy-cart', buying, 5),
      '--fail-fast',
    );
    expect([findings[0]?.trial, operations]).toEqual([
      expect.stringMatching(/^overlap:db:[\w.]+$/),
      undefined,
    ]);
  });

  it('finds an oversale only with a second caller, and replays it', async () => {
    const spec = shop('racy-stock', { ...buying, ...secondCustomer });
    const report = await expectExit(1, spec, '--max-pairs', '0');
    expect(tested(report)).toEqual({
      'trigger/trigger': 'passed',
      'trigger/b.trigger': 'violated',
    });
    const { trial = '' } = report.findings[0] ?? {};
    expect((await expectExit(1, spec, '--only', trial)).trials).toMatchObject([{ id: trial }]);
  });

  it('finds a double submission if the sessions are in memory', async () => {
    await expectExit(1, shop('memory racy-cart', buying, 5), '--fail-fast');
  });

  it('then logs in once for each process', async () => {
    const logins = join(scratchFolder(), 'logins');
    const spec = shop('memory', { ...buying, env: { LOGIN_FILE: logins } }, 5);
    const { trials } = await expectExit(0, spec);
    const pids = readFileSync(logins, 'utf8').match(/\d+/g) ?? [];
    expect(new Set(pids).size).toBe(pids.length);
    expect(trials.some(({ instances }) => instances.every(({ reused }) => reused))).toBe(true);
  });

  it.each([
    ['racy-stock', 1],
    ['', 0],
  ])('logs in for every run after "setup" (%s)', async (variants, exitCode) => {
    const { prepare, ...spec } = shop(variants, {
      ...buying,
      b: { ...secondCustomer.b, trigger: 'POST /buy' },
    });
    const setup = [{ sql: { on: 'db', query: 'UPDATE cart SET open = true' } }];
    const { speedHints } = await expectExit(exitCode, { ...spec, prepare, setup }, '--fail-fast');
    expect(speedHints).toHaveLength(1);
  });

  it.each(['remembers', 'remembers memory'])(
    'logs in again instead of restarting a process that %s',
    async (variants) => {
      const { trials } = await expectExit(0, shop(variants, buying, 5), '--max-pairs', '0');
      const started = trials.filter(({ instances }) => instances.some(({ reused }) => !reused));
      expect(started.length).toBeLessThan(trials.length / 3);
    },
  );

  it.each([
    { trigger: 'POST /buy' },
    { operations: { buy: 'POST /buy', account: 'GET /account' } },
  ])('does not pass if the second login is refused with status 200 (%o)', async (work) => {
    const b = { vars: { user: 'bert', pw: 'mistyped' } };
    const { problems } = await expectExit(
      3,
      shop('soft-refusal', { ...login, ...work, b }),
      '--max-points',
      '1',
      '--max-pairs',
      '0',
    );
    expect(problems.map(({ code }) => code)).toEqual(['no-work']);
    expect(problems[0]?.message).toContain('second caller');
  });

  it('names the step that was refused, without the password', async () => {
    const vars = { user: 'anna', pw: passwords.bert };
    const { problems, out, stdout } = await expectExit(3, shop('logs', { ...buying, vars }));
    expect(problems.map(({ code }) => code)).toEqual(['setup-failed']);
    expect(problems[0]?.message).toMatch(/step 2 \(POST \/login\).*status 401/);
    expect(allSavedText(out) + stdout).not.toContain(passwords.bert);
  });
});

describe.each([
  ['last-save-wins', 1],
  ['', 0],
])('an operation of two requests (%s)', (variants, exitCode) => {
  it('sends what it has read', async () => {
    await expectExit(
      exitCode,
      shop(variants, { trigger: edit('title'), b: { trigger: edit('lead') } }),
      '--fail-fast',
    );
  });
});

describe.each([
  ['cache stale-cache', 1],
  ['cache', 0],
])('after, with one replica (%s)', (variants, exitCode) => {
  it('compares what the process then answers', async () => {
    const operations = { look: 'GET /stock', sell: 'POST /sell' };
    const spec = shop(variants, { replicas: 1, operations, after: 'GET /stock' }, 5);
    const report = await expectExit(exitCode, spec);
    expect(tested(report)).toEqual({
      'look/sell': exitCode === 0 ? 'passed' : 'violated',
      'sell/look': 'passed',
      'sell/sell': 'passed',
    });
    const { id = '' } =
      report.trials.find(({ timing, outcome }) => timing === 'after' && outcome === 'violated') ??
      {};
    if (exitCode === 1)
      expect((await expectExit(1, spec, '--only', id)).trials).toMatchObject([{ id }]);
    expect(report.trials.every(({ instances }) => instances.length === 1)).toBe(true);
  });
});

describe('operations', () => {
  const counting = Object.fromEntries(
    counters.slice(0, 3).map((name) => [name, `POST /count/${name}`]),
  );

  it('tests only the pairs that conflict, in both roles', async () => {
    const operations = { ...counting, title: edit('title'), lead: edit('lead') };
    const report = await expectExit(1, shop('last-save-wins', { operations }), '--max-pairs', '0');
    expect(tested(report)).toEqual({
      ...{ 'a/a': 'passed', 'b/b': 'passed', 'c/c': 'passed' },
      ...{
        'title/title': 'violated',
        'lead/lead': 'violated',
        'title/lead': 'violated',
        'lead/title': 'violated',
      },
    });
    // Each role of the mixed pair loses another column.
    expect(report.findings).toHaveLength(4);
  });

  it.each([
    ['', true],
    ['cache', false],
  ])(
    'keeps its processes from pair to pair, unless they keep state (%s)',
    async (variants, keeps) => {
      const starts = join(scratchFolder(), 'starts');
      const command = ['sh', '-c', `echo >> ${starts}; exec "$@"`, 'sh', ...shopCommand(variants)];
      const operations = { sell: 'POST /sell', again: 'POST /sell/again', look: 'GET /stock' };
      const spec = shop('', { command, operations }, 5);
      const report = await expectExit(0, spec, '--max-pairs', '0');
      expect(Object.keys(tested(report))).toHaveLength(8);
      // Each operation starts it once, and each pair with new processes three times.
      const { length } = readFileSync(starts);
      expect(length <= 3 + 3 * 3, `${length} starts`).toBe(keeps);
    },
  );

  it('accepts an operation that works only after another', async () => {
    const operations = { buy: 'POST /buy', reopen: 'POST /reopen' };
    const report = await expectExit(0, shop('', { ...login, operations }, 5), '--max-pairs', '0');
    expect(Object.keys(tested(report))).toEqual(['buy/buy', 'buy/reopen', 'reopen/buy']);
  });

  it.each([
    ['is refused', { a: 'POST /count/a', typo: 'POST /cuont/b' }],
    ['is redirected to the login', { a: 'POST /count/a', buy: 'POST /buy' }],
    ['only reads', { look: 'GET /stock' }],
  ])('does not pass if one %s', async (_, operations) => {
    expect((await expectExit(3, shop('', { operations }))).codes).toEqual(['no-work']);
  });
});

describe.each([
  ['racy-points', 1],
  ['', 0],
])('a companion (%s)', (variants, exitCode) => {
  it('has its requests as points', async () => {
    const companions = { worker: shopCommand(`worker ${variants}`) };
    const spec = shop('', {
      trigger: 'POST /points',
      companions,
      env: { QUEUE_URL: '${queue.url}' },
    });
    spec.dependencies['queue'] = { type: 'redis' };
    const { planned } = await expectExit(exitCode, spec, '--fail-fast', '--max-pairs', '3');
    expect(planned.some(({ point }) => point.request.startsWith('UPDATE counter_a'))).toBe(true);
  });
});

it('reports a companion that crashes', async () => {
  const spec = shop('', {
    trigger: 'POST /sell',
    companions: { worker: 'echo no broker; exit 2' },
  });
  const { problems } = await expectExit(3, spec);
  expect(problems.map(({ code }) => code)).toEqual(['program-crashed']);
  expect(problems[0]?.message).toMatch('companion worker: exit code 2');
});

it('--fail-fast tests the first operation before it starts the service for the others', async () => {
  const operations = { buy: 'POST /buy', later: 'POST /buy' };
  const report = await expectExit(1, shop('racy-cart', { ...login, operations }, 5), '--fail-fast');
  expect(tested(report)).toEqual({
    'buy/buy': 'violated',
    'buy/later': 'not-run',
    'later/buy': 'not-run',
    'later/later': 'not-run',
  });
  expect(report.gapTexts).toContain('Operations not run (the test ended early): later.');
  expect(report.problems).toEqual([]);
  const runs = readdirSync(join(report.out, 'latest/baselines'));
  expect(runs.filter((name) => name.startsWith('warm-up'))).toEqual(['warm-up-buy']);
});
