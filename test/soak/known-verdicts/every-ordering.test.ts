/** Jobs whose bug needs an ordering outside the script, or real time. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { chargedOnce, redisJob, sqlJob } from '../../e2e/app/ordering-jobs.ts';
import { expectCoreExit, expectExit, pointId, tableRow } from '../../helpers/app-harness.ts';
import { isFullSoak } from '../size.ts';

const rule = (query: string) => ({ sql: { name: 'adds-up', on: 'db', rows: 0, query } });
const matchesCredits = rule(
  'SELECT 1 FROM account WHERE balance <> (SELECT coalesce(sum(amount), 0) FROM credit)',
);

it('run core convicts returning-read only where the primary is lost', async () => {
  const { stdout } = await expectCoreExit(1, sqlJob('returning-read', 3000, matchesCredits));
  expect(tableRow(stdout, 'adds-up')).toEqual(['held', 'held', 'VIOLATED']);
});

it.each([
  ['middle-write', chargedOnce, 'charged-once'],
  ['late-fence', matchesCredits, 'adds-up'],
  ['lapsing-row', chargedOnce, 'charged-once'],
])('run core convicts %s', async (name, invariant, row) => {
  const job = sqlJob(name, 3000, invariant);
  const { stdout } = await expectCoreExit(1, job, ...(isFullSoak ? [] : ['--fail-fast']));
  const cells = tableRow(stdout, row);
  if (isFullSoak) expect(cells).toEqual(['VIOLATED', 'VIOLATED', 'VIOLATED']);
  else expect(cells).toContain('VIOLATED');
});

it('gives the pairs of a stop real pauses, if time has changed what B does', async () => {
  const job = sqlJob('lapsing-pair', 2000, rule('SELECT 1 FROM credit OFFSET 1'));
  const { trials } = await expectExit(1, job, '--fault', 'pause', '--fail-fast');
  const [violated] = trials.filter(({ outcome }) => outcome === 'violated');
  expect(violated).toMatchObject({ variant: 'real-pause', pair: { writes: true } });
});

it('pauses until the end of a claim in a row, which outlasts the lease', async () => {
  const job = sqlJob('deadline-row', 2000);
  const { trials } = await expectExit(1, job, '--fault', 'pause', '--fail-fast');
  const [violated] = trials.filter(({ outcome }) => outcome === 'violated');
  expect(violated).toMatchObject({ variant: 'real-pause', pausedMs: 6000 });
});

it('finds the end of a claim in an ignored table, which the job has created', async () => {
  const job = sqlJob('deadline-table', 2000);
  const invariants = [chargedOnce, { serial: { name: 'same-as-serial', ignore: ['claim'] } }];
  const { trials } = await expectExit(1, { ...job, invariants }, '--fault', 'pause', '--fail-fast');
  const [violated] = trials.filter(({ outcome }) => outcome === 'violated');
  expect(violated).toMatchObject({ variant: 'real-pause', pausedMs: 6000 });
});

it('reads the end of a claim before it loses a server of a Redlock', async () => {
  const job = redisJob('redlock-deadline', 4000);
  const env = { ...job.app.env, LOCK_HOSTS: '${lock.hosts}', DB_URL: '${db.url}' };
  const onRedlock = {
    ...job,
    app: { ...job.app, env },
    lock: { system: 'redlock', name: 'lock:job' },
    dependencies: { ...job.dependencies, db: { type: 'redis' } },
  };
  const trial = `lose-server:${pointId('POST /charges', 'psp')}:real-pause`;
  const { trials } = await expectExit(1, onRedlock, '--only', trial);
  expect(trials[0]?.pausedMs).toBeGreaterThan(4000);
});

it('needs app.maxPause if a table lock hides the times that A has stored', async () => {
  const job = sqlJob('table-lock', 2000, rule('SELECT 1 FROM account WHERE balance > 20'));
  const few = ['--fault', 'pause', '--max-pairs', '0'];
  const { problems } = await expectExit(3, job, ...few);
  expect(new Set(problems.map(({ code }) => code))).toEqual(new Set(['pause-not-timed']));
  await expectExit(0, { ...job, app: { ...job.app, maxPause: '2s' } }, ...few);
});

it('passes a job that rightly works again once a real pause has outlasted its cooldown', async () => {
  const job = sqlJob('cooldown-row', 6000);
  const spec = { ...job, invariants: job.invariants.slice(1) };
  const { trials } = await expectExit(0, spec, '--fault', 'pause', '--max-pairs', '0');
  expect(trials.flatMap(({ warnings = [] }) => warnings)).toContainEqual(
    expect.stringContaining('after the length of a pause'),
  );
});

it('keeps a lease in a row until B has given up', async () => {
  const job = sqlJob('impatient-row', 2000);
  const inDatabase = {
    ...job,
    app: { ...job.app, env: { ...job.app.env, DB_URL: '${lock.url}' } },
    lock: { system: 'postgres' },
    dependencies: { psp: { type: 'http' } },
    prepare: job.prepare.map(({ sql }) => ({ sql: { ...sql, on: 'lock' } })),
  };
  const { trials } = await expectExit(1, inDatabase, '--fault', 'overlap', '--fail-fast');
  expect(trials.filter(({ outcome }) => outcome === 'violated')).toMatchObject([
    { variant: 'gives-up', takeover: false },
  ]);
});

it('does not pass an undeclared claim in a row, and convicts it with the printed convention', async () => {
  const job = { ...sqlJob('claimed-row', 2000), lock: undefined };
  const env = { PSP_URL: '${psp.url}', LEASE_MS: 2000 };
  const undeclared = { ...job, app: { ...job.app, env: { ...env, DB_URL: '${db.url}' } } };
  const { problems } = await expectExit(3, undeclared, '--max-points', '1', '--max-pairs', '0');
  expect(problems).toMatchObject([{ code: 'lock-not-taken' }]);
  const printed = /lock: \{.*\}/.exec(problems[0]?.hint ?? '')?.[0] ?? '';
  const declared = {
    ...job,
    ...(parse(printed.replace('DURATION', '2s')) as object),
    app: { ...job.app, env: { ...env, DB_URL: '${lock.url}' } },
    dependencies: { psp: { type: 'http' } },
    prepare: job.prepare.map(({ sql }) => ({ sql: { ...sql, on: 'lock' } })),
  };
  await expectExit(1, declared, '--fault', 'pause', '--fail-fast');
});

it('lets a release that follows a check of the owner reach the new primary', async () => {
  const job = sqlJob('checked-release', 10_000, rule('SELECT 1 FROM account WHERE balance > 20'));
  const { findings } = await expectExit(1, job, '--fault', 'lose-primary', '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'no-foreign-release', fault: 'lose-primary' }]);
});
