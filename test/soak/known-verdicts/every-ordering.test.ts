/** Jobs whose bug needs an ordering outside the script, or real time. */
import { expect, it } from 'vitest';
import { chargedOnce, sqlJob } from '../../e2e/app/ordering-jobs.ts';
import { expectCoreExit, expectExit, tableRow } from '../../helpers/app-harness.ts';

const rule = (query: string) => ({ sql: { name: 'adds-up', on: 'db', rows: 0, query } });
const matchesCredits = rule(
  'SELECT 1 FROM account WHERE balance <> (SELECT coalesce(sum(amount), 0) FROM credit)',
);

it.each([
  ['returning-read', matchesCredits, 'adds-up', ['held', 'held', 'VIOLATED']],
  ['middle-write', chargedOnce, 'charged-once', ['VIOLATED', 'VIOLATED', 'VIOLATED']],
  ['late-fence', matchesCredits, 'adds-up', ['VIOLATED', 'VIOLATED', 'VIOLATED']],
  ['lapsing-row', chargedOnce, 'charged-once', ['VIOLATED', 'VIOLATED', 'VIOLATED']],
])('run core convicts %s', async (name, invariant, row, cells) => {
  const { stdout } = await expectCoreExit(1, sqlJob(name, 3000, invariant));
  expect(tableRow(stdout, row)).toEqual(cells);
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
