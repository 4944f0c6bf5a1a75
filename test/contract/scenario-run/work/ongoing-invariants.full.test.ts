/** Invariants about work in progress, which are always satisfied at the end. */
import { expect, test } from 'vitest';
import { noRows } from '../../../helpers/own-statements.ts';
import { firstViolation, usePreparedWork } from '../../../helpers/replayed-statements.ts';
import { operationPairs } from '../../../../src/scenario-run/work/orders.ts';
import { neverAborted } from '../../../../src/domain/waiting.ts';

const setup = `CREATE TABLE running (worker varchar(9));
  CREATE TABLE worker (name varchar(9), seen timestamp);
  CREATE TABLE quota (id int PRIMARY KEY);
  INSERT INTO quota VALUES (1);`;
const hasRoom = 'SELECT 1 FROM quota WHERE NOT EXISTS (SELECT 1 FROM running)';
const start = 'INSERT INTO running VALUES (${worker})';
const finish = 'DELETE FROM running WHERE worker = ${worker} /* optional */';
const limit = {
  name: 'limit',
  query: 'SELECT 1 FROM running a, running b WHERE a.worker <> b.worker',
  rows: 0,
};

const prepare = usePreparedWork('postgres');

test.each([
  ['is violated without a row lock', [], true],
  ['is satisfied with a row lock', ['SELECT id FROM quota FOR UPDATE'], false],
])('a limit on running jobs %s', async (_, lock, isViolated) => {
  const work = [[...lock, hasRoom, start], finish];
  const invariants = [{ sql: limit }];
  const prepared = await prepare({ setup, work, invariants, maxPause: '1m' });
  expect((await firstViolation(prepared)) !== undefined).toBe(isViolated);
});

test.each([
  ['after a commit', 'ABAABBAABB', {}, ['limit']],
  ['while the other worker is in a transaction', 'ABAAABBABB', {}, ['limit']],
  ['only at the times of an explicit `when`', 'ABAABBAABB', { when: ['before', 'after'] }, []],
])('a limit on running jobs is checked %s', async (_, turns, when, expected) => {
  const { work, replayer } = await prepare({
    setup,
    work: [[hasRoom, start], finish],
    invariants: [{ sql: { ...limit, ...when } }],
    maxPause: '1ms',
  });
  const [holders = []] = operationPairs(work);
  const result = await replayer.repeat({ holders, turns, elapsedMs: 0 }, false, neverAborted());
  expect(result).toMatchObject({ taken: turns, violated: expected });
});

test('a reaper may need two commits to clean up', async () => {
  const orphans = 'FROM running WHERE worker NOT IN (SELECT name FROM worker)';
  const work = {
    job: [`WITH started AS (${start}) INSERT INTO worker VALUES (\${worker}, now())`, finish],
    reap: [
      "DELETE FROM worker WHERE seen < now() - interval '30 seconds' /* optional */",
      `DELETE ${orphans} /* optional */`,
    ],
  };
  const invariants = [noRows('no-orphan', `SELECT worker ${orphans}`)];
  expect(
    await firstViolation(await prepare({ setup, work, invariants, maxPause: '1m' })),
  ).toBeUndefined();
});
