/** The SMTP stub, and the address of a stub that a setup step stores in the data. */
import { describe, expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { pythonWith } from '../../contract/locks/real-clients/python.ts';
import { allSavedText, expectExit, fixture } from '../../helpers/app-harness.ts';

const python = () => pythonWith({ module: 'psycopg', debian: 'python3-psycopg', pypi: 'psycopg' });
const oneMail = { 'at-most-once': { name: 'one-mail', on: 'mail' } };
const serial = { serial: { name: 'same-as-serial' } };
const violated = ({ trials }: AppReport) => [
  ...new Set(trials.flatMap(({ violations }) => violations.map(({ invariant }) => invariant))),
];

function receipt(variants: string, invariants: readonly object[] = [oneMail, serial]) {
  const command = [python(), fixture('receipt.py')];
  return {
    version: 1,
    name: 'receipt',
    app: {
      command: [...command, ...variants.split(' ')],
      env: { DATABASE_URL: '${db.url}', SMTP_HOST: '${mail.host}', SMTP_PORT: '${mail.port}' },
    },
    dependencies: { db: { type: 'postgres' }, mail: { type: 'smtp' } },
    prepare: [{ command: [...command, 'seed'] }],
    invariants,
  };
}

describe('smtp', () => {
  it('finds a second message with either invariant, and saves nothing of its content', async () => {
    const report = await expectExit(1, receipt(''), '--fail-fast');
    expect(violated(report).sort()).toEqual(['one-mail', 'same-as-serial']);
    const differences = report.trials.flatMap(({ violations }) =>
      violations.flatMap((one) => one.differences ?? []),
    );
    expect(differences).toContainEqual(expect.objectContaining({ on: 'mail', run: 'concurrent' }));
    expect(allSavedText(report.out) + report.stdout + report.stderr).not.toMatch(
      /@example\.com|marzipan|Quittung|walnut/,
    );
  });

  it('passes messages that differ only in tokens, headers and boundaries', async () => {
    const { trials } = await expectExit(0, receipt('atomic'));
    expect(trials.map(({ point }) => point.channel)).toContain('mail');
    expect(trials.flatMap(({ warnings = [] }) => warnings)).toEqual([]);
  });

  it.each([
    ['lose-reply', 1],
    ['error', 0],
  ])('counts a retry after %s only if the first message was accepted', async (fault, exitCode) => {
    const { trials } = await expectExit(
      exitCode,
      receipt('atomic retry', [oneMail]),
      '--fault',
      fault,
    );
    const atMail = trials.filter(
      ({ point, pair }) => point.channel === 'mail' && pair === undefined,
    );
    expect(atMail.map(({ outcome }) => outcome)).toEqual([exitCode === 0 ? 'passed' : 'violated']);
  });
});

describe('an address in the data', () => {
  const webhook = (command: readonly string[], section = 'prepare') => ({
    version: 1,
    name: 'url-in-database',
    app: { command, env: { DATABASE_URL: '${db.url}', HOOK_URL: '${hook.url}' } },
    dependencies: { db: { type: 'postgres' }, hook: { type: 'http' } },
    [section]: [
      { command: [python(), fixture('url-in-database/seed.py')] },
      {
        command: [
          python(),
          '-c',
          'import sys, urllib.request as r; r.urlopen(sys.argv[1], b"down")',
          '${hook.url}/down',
        ],
      },
    ],
    invariants: [{ 'at-most-once': { name: 'one-alert', on: 'hook', request: 'POST /down' } }],
  });
  const job = () => [python(), fixture('url-in-database/job.py')];

  it.each(['prepare', 'setup'])('from %s leads each instance to its proxy', async (section) => {
    const report = await expectExit(1, webhook(job(), section), '--fail-fast');
    expect([violated(report), report.codes]).toEqual([['one-alert'], []]);
    const events = report.trials.find(({ outcome }) => outcome === 'violated')?.events ?? [];
    const calls = events.filter(({ kind, channel }) => kind === 'request' && channel === 'hook');
    expect(calls.map(({ instance }) => instance).sort()).toEqual(['A', 'B']);
    expect(report.gapTexts.join()).not.toContain('127.0.0.1');
  });

  it('is followed from a child process without the environment of the program', async () => {
    const line = `env -i "PATH=$PATH" "HOME=$HOME" "DATABASE_URL=$DATABASE_URL" ${job().join(' ')}; exit`;
    const report = await expectExit(1, webhook(['sh', '-c', line]), '--fail-fast');
    expect(violated(report)).toEqual(['one-alert']);
  });

  it('needs a private network if the sender cannot be identified', async () => {
    // The sender has neither the environment nor an ancestor among the processes of the program.
    const line = `(env -i "PATH=$PATH" "HOME=$HOME" "DATABASE_URL=$DATABASE_URL" ${job().join(' ')} &) | env -i cat`;
    const spec = webhook(['sh', '-c', line]);
    expect((await expectExit(3, spec, '--no-isolation')).codes).toEqual(['proxy-bypassed']);
    expect(violated(await expectExit(1, spec, '--fail-fast'))).toEqual(['one-alert']);
  });

  it.each([
    ['stored', 1],
    ['stored atomic', 0],
  ])('works for the SMTP stub on several sets of servers (%s)', async (variants, exitCode) => {
    const report = await expectExit(exitCode, receipt(variants, [oneMail]), '--jobs', '2');
    expect([report.codes, report.speedHints]).toEqual([[], []]);
  });
});
