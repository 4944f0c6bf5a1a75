/** Invariants about work in progress, which are always satisfied at the end. */
import { describe, expect, test } from 'vitest';
import { noRows } from '../../helpers/own-statements.ts';
import { firstViolation, usePreparedWork } from '../../helpers/replayed-statements.ts';
import { operationPairs } from '../../../src/scenario-run/work/orders.ts';
import { neverAborted } from '../../../src/base/domain/waiting.ts';
import type { PreparedWork } from '../../../src/scenario-run/work/prepare.ts';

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

function replay({ work, replayer }: PreparedWork, turns: string) {
  const [holders = []] = operationPairs(work);
  return replayer.repeat({ holders, turns, elapsedMs: 0 }, false, neverAborted());
}

test.each([
  ['is violated without any check', [], true],
  ['is violated without a row lock', [hasRoom], true],
  ['is satisfied with a row lock', ['SELECT id FROM quota FOR UPDATE', hasRoom], false],
])('a limit on running jobs %s', async (_, checks, isViolated) => {
  const work = [[...checks, start], finish];
  const invariants = [{ sql: limit }];
  const prepared = await prepare({ setup, work, invariants, maxPause: '1m' });
  expect((await firstViolation(prepared)) !== undefined).toBe(isViolated);
});

test.each([
  ['after a commit', 'ABAABBAABB', {}, ['limit']],
  ['while the other worker is in a transaction', 'ABAAABBABB', {}, ['limit']],
  ['only at the times of an explicit `when`', 'ABAABBAABB', { when: ['before', 'after'] }, []],
])('a limit on running jobs is checked %s', async (_, turns, when, expected) => {
  const prepared = await prepare({
    setup,
    work: [[hasRoom, start], finish],
    invariants: [{ sql: { ...limit, ...when } }],
    maxPause: '1ms',
  });
  expect(await replay(prepared, turns)).toMatchObject({ taken: turns, violated: expected });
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

describe('on MariaDB', () => {
  const prepareMysql = usePreparedWork('mysql');
  const keys = { setup, invariants: [{ sql: limit }], maxPause: '1ms' };

  test.each([
    [
      'LOCK TABLES',
      [
        ['LOCK TABLES running WRITE', start],
        [finish, 'UNLOCK TABLES'],
      ],
      'AAABAAABBBBB',
    ],
    ['a TRUNCATE that waits', ['SELECT count(*) FROM running', 'TRUNCATE running'], 'ABBBAAAB'],
  ])('no check waits behind %s', async (_, work, turns) => {
    const invariants = [{ sql: { ...limit, when: ['during', 'after'] } }];
    const result = await replay(await prepareMysql({ ...keys, work, invariants }), turns);
    expect(result).toMatchObject({ violated: [], doubt: undefined });
  });

  test('a wait for a row hides no violation, and is reported', async () => {
    const prepared = await prepareMysql({
      ...keys,
      work: [start, 'UPDATE quota SET id = 1', finish],
    });
    const { violated, statements } = await replay(prepared, 'AAABBBAAABBB');
    expect(violated).toEqual(['limit']);
    expect(statements.filter(({ waited }) => waited)).toMatchObject([
      { worker: 'B', statement: '2' },
    ]);
  });
});
