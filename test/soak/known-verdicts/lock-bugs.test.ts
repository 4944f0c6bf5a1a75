import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fencepost } from '../../helpers/fencepost.ts';
import { expectExit, fixture, mailer } from '../../helpers/app-harness.ts';

it('passes a correct job that tries the lock once, whatever its exit code', async () => {
  const spec = mailer('exit-1', { env: { LEASE_MS: 600_000 }, app: { maxPause: '100ms' } });
  const report = await expectExit(0, spec);
  expect(report.lock.names).toEqual(['busy:42']);
  // The script cache was cold, and NOSCRIPT added no point.
  expect(report.points).toMatchObject([{ request: 'POST /send' }, { lockEffect: 'release' }]);
  expect(report.trials).toHaveLength(2 + 4 + 2);
  for (const trial of report.trials) {
    expect(trial).toMatchObject({
      outcome: 'passed',
      expiry: 'shortened',
      takeover: true,
      delivered: true,
    });
    expect(trial.evidence.map(({ holds }) => holds)).toEqual([true, true]);
    expect(trial.instances.map(({ ended }) => ended)).toEqual(['exit code 1', 'exit code 1']);
  }
});

it('finds an unchecked release only in a pair, confirms it, and stores the report', async () => {
  const report = await expectExit(
    1,
    mailer('blind-release log-secrets', { env: { LEASE_MS: 2500 } }),
    '--fail-fast',
  );
  expect(report.trials.map(({ outcome }) => outcome)).toEqual(['passed', 'passed', 'violated']);
  expect(report.findings).toMatchObject([
    { invariant: 'no-foreign-release', confirmed: true, expiry: 'natural' },
  ]);
  const render = (format: string) =>
    fencepost(['report', '--verbose', '--out', report.out, '-o', format]);
  const stored = (name: string) => readFileSync(join(report.out, 'latest', name), 'utf8');
  expect((await render('table')).stdout).toBe(report.stdout);
  expect((await render('html')).stdout).toBe(stored('report.html'));
  const [trials, confirmations] = stored('report.html').split('<h2>Confirmations</h2>');
  const log = report.trials[2]?.instances[0]?.log ?? '';
  expect(trials).toContain(log);
  expect(stored(log)).toContain('connected to redis:');
  expect(confirmations?.match(/class="timeline"/g)).toHaveLength(1);
  expect(stored('junit.xml')).toContain('failures="3" errors="0"');
  expect(stored('junit.xml')).toMatch(/name="invariant no-foreign-release under pause"><failure/);
  writeFileSync(
    join(report.out, 'latest/run.json'),
    stored('run.json').replace('"violated"', '"passed"'),
  );
  expect((await render('json')).code).toBe(3);
});

it('follows an etcd queue whose release does not name the key', async () => {
  const app = { command: [process.execPath, fixture('etcd-gateway.js')] };
  const report = await expectExit(
    0,
    mailer('', { app, lock: { system: 'etcd' } }),
    '--max-pairs',
    '1',
  );
  expect(report.lock.names).toEqual(['/jobs/mail']);
  expect(report.points.at(-1)).toMatchObject({ request: 'LeaseRevoke', lockEffect: 'release' });
});

it('does not count requests on an expired ZooKeeper session as tested', async () => {
  const app = { command: [process.execPath, fixture('zookeeper-queue.js')] };
  const report = await expectExit(
    0,
    mailer('', { app, lock: { system: 'zookeeper', name: '/jobs/mail' } }),
    '--max-pairs',
    '1',
  );
  expect(report.lock).toMatchObject({ names: ['/jobs/mail'], leaseMs: 30_000 });
  expect(report.gapTexts).not.toContainEqual(expect.stringContaining('lock.name'));
  expect(report.trials.slice(0, 3).map(({ outcome }) => outcome)).toEqual([
    'not-delivered',
    'passed',
    'not-delivered',
  ]);
});

it('convicts a program that repeats its work when B runs after A', async () => {
  const { findings } = await expectExit(1, mailer('no-key'));
  expect(findings.map(({ cause }) => cause?.code)).toEqual(['repeated-work']);
});

it.each([
  ['crash', 'program-crashed'],
  ['no-lock', 'lock-not-taken'],
  ['no-mail', 'dependency-unused'],
  ['own-name', 'no-takeover'],
])('is inconclusive for a program with %s', async (variant, code) => {
  expect((await expectExit(3, mailer(variant))).codes).toEqual([code]);
});
