/** Races inside one statement, and their fixes: with a lease row, under a pause, and on MySQL. */
import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { claim, outcomesAtCommits, program } from '../../e2e/app/claims.ts';

it('passes the claim that locks its row', async () => {
  const report = await expectExit(0, program(claim('FOR UPDATE SKIP LOCKED')));
  expect(outcomesAtCommits(report)).toContain('passed');
});

it.each([
  ['', 1],
  ['FOR UPDATE', 0],
])('follows a lease row that is claimed with "%s"', async (rowLock, exitCode) => {
  const lease = { table: 'job', columns: { name: 'id', owner: 'owner', expiry: 'until' } };
  const work = claim(rowLock, ", until = now() + interval '1 minute'");
  const spec = program(work, 'none', { ...lease, 'time-zone': 'database' });
  const report = await expectExit(exitCode, spec, '--fault', 'overlap');
  expect(outcomesAtCommits(report)[0]).toBe(exitCode === 0 ? 'passed' : 'violated');
});

it('holds a commit while the lease ends', async () => {
  const work = ['INSERT INTO payout SELECT 1 WHERE NOT EXISTS (SELECT FROM payout)'];
  const report = await expectExit(
    1,
    program({ work }, 'unfenced'),
    '--fault',
    'pause',
    '--fail-fast',
  );
  const violated = report.trials.filter(({ outcome }) => outcome === 'violated');
  expect(violated).toMatchObject([{ point: { isCommit: true }, takeover: true }]);
});

const onMysql = (isolation: string, ...more: string[]) =>
  program({
    database: 'mysql',
    noRow: 'continue',
    work: [
      `SET SESSION TRANSACTION ISOLATION LEVEL ${isolation}`,
      'INSERT INTO payout SELECT id FROM job WHERE id NOT IN (SELECT job FROM payout) AND ${worker} > ""',
      ...more,
    ],
  });

it.each([
  ['READ COMMITTED', 1, 'violated'],
  ['REPEATABLE READ', 0, 'passed'],
])(
  'holds the commit of a prepared statement in MySQL, under %s',
  async (isolation, exitCode, outcome) => {
    expect(outcomesAtCommits(await expectExit(exitCode, onMysql(isolation)))).toEqual([outcome]);
  },
);

it('does not hold a commit that would reset ROW_COUNT()', async () => {
  const report = await expectExit(0, onMysql('REPEATABLE READ', 'SELECT ROW_COUNT()'));
  expect(outcomesAtCommits(report)).toEqual([]);
  expect(report.gapTexts.filter((text) => text.includes('ROW_COUNT()'))).toHaveLength(1);
});
