/** Pauses on a PostgreSQL whose own clock moves. */
import { expect, test } from 'vitest';
import { Interleaver } from '../../../../src/scenario-run/work/interleaver.ts';
import { noRows, type StatementFile } from '../../../helpers/own-statements.ts';
import { firstViolation, usePreparedWork } from '../../../helpers/replayed-statements.ts';

const prepareFile = usePreparedWork('postgres');
const setup = `CREATE TABLE job (id int, done int DEFAULT 0, taken timestamptz, due timestamptz DEFAULT now());
  INSERT INTO job VALUES (1);
  CREATE FUNCTION is_old(t timestamptz) RETURNS boolean RETURN t < now() - interval '5 minutes';`;
const invariants = [noRows('once', 'SELECT id FROM job WHERE done > 1')];
const prepare = (keys: StatementFile) => prepareFile({ setup, invariants, ...keys });
const claim = (free: string, now = 'now()') =>
  `UPDATE job SET taken = ${now} WHERE id = (SELECT min(id) FROM job WHERE done = 0 AND ${free}) AND ${free} RETURNING id`;
const finish = 'UPDATE job SET done = done + 1 WHERE id = ${id}';
const leased = '(taken IS NULL OR is_old(taken))';
const dayMs = 86_400_000;

test.each([
  ['a second job', { work: [claim(leased), finish], setup: `${setup} INSERT INTO job VALUES (2)` }],
  ['a deadline', { work: [claim(`${leased} AND due > now() - interval '1 hour'`), finish] }],
])('%s does not hide a lease in a function', async (_, keys) => {
  expect(await firstViolation(await prepare(keys))).toEqual({
    taken: 'AABBBBAA',
    pauseMs: 300_000,
  });
});

test('maxPause limits the pause', async () => {
  expect(
    await firstViolation(await prepare({ work: [claim(leased), finish], maxPause: '4m' })),
  ).toBeUndefined();
});

test('a reaper with a backoff hands the job to a third worker', async () => {
  const reap = [
    "UPDATE job SET taken = NULL, due = now() + interval '1 minute' WHERE done = 0 AND is_old(taken)",
  ];
  const work = { work: [claim('taken IS NULL AND due <= now()'), finish], reap };
  expect((await firstViolation(await prepare({ work })))?.taken).toBe('AABBCCCCAA');
});

test('a reaper that reads and then writes can free a finished job', async () => {
  const work = {
    work: [
      'UPDATE job SET taken = now() WHERE taken IS NULL RETURNING taken',
      'UPDATE job SET done = done + 1 WHERE taken = ${taken}',
    ],
    reap: [
      'SELECT id FROM job WHERE done = 0 AND is_old(taken) FOR UPDATE',
      'UPDATE job SET taken = NULL',
    ],
  };
  expect((await firstViolation(await prepare({ work, maxPause: '6m' })))?.taken).toBe(
    'AABBAABBCCCC',
  );
});

test('the job of a crashed worker is not lost while its lease lasts', async () => {
  const finished = {
    sql: { name: 'finished', query: 'SELECT id FROM job WHERE done = 0', rows: 0, when: ['after'] },
  };
  expect(
    await firstViolation(
      await prepare({ work: [claim(leased), finish], invariants: [finished] }),
      'crash',
    ),
  ).toBeUndefined();
});

test('a daily quota limits the pause, and a short period is no pass', async () => {
  const every = (period: string) =>
    prepare({
      work: [
        `UPDATE job SET taken = now(), done = done + 1 WHERE taken IS NULL OR taken < now() - interval '${period}'`,
      ],
    });
  const daily = await every('1 day');
  expect(await firstViolation(daily)).toBeUndefined();
  expect(daily.time.problem).toBeUndefined();
  expect(daily.leftOut.join()).toContain('maxPause');
  expect((await every('5 minutes')).time.problem).toContain('maxPause');
});

test('a missing partition limits the pause', async () => {
  const { time } = await prepare({
    setup: `${setup} CREATE TABLE log (at timestamptz) PARTITION BY RANGE (at);
      CREATE TABLE recent PARTITION OF log FOR VALUES FROM (MINVALUE) TO (now() + interval '9 days')`,
    work: [claim('taken IS NULL'), 'INSERT INTO log VALUES (now())'],
  });
  expect(time).toMatchObject({ pausesMs: [4 * dayMs], problem: undefined });
});

test('a literal lease is no pass, but the date of a booking is', async () => {
  const lease = claim("(taken IS NULL OR taken < '2026-03-01 10:00')", "'2026-03-01 10:05'");
  expect((await prepare({ work: [lease, finish] })).time.problem).toContain('literal time');
  const booking =
    "INSERT INTO job SELECT 2, 0, '2026-03-01' WHERE NOT EXISTS (SELECT FROM job WHERE taken = '2026-03-01')";
  expect((await prepare({ work: [booking, 'SELECT 1'] })).time.problem).toBeUndefined();
});

test('a quota for each calendar day has the same limit at every hour', async () => {
  const { time } = await prepare({
    work: [
      'UPDATE job SET taken = now(), done = done + 1 WHERE taken IS NULL OR taken::date < current_date',
    ],
  });
  expect(time).toMatchObject({ pausesMs: [(14 * 60 + 40) * 60_000], problem: undefined });
});

test('rows with a date in the near future stay valid', async () => {
  const soon = new Date(Date.now() + 3_600_000).toISOString();
  const work = [`UPDATE job SET done = done + 1 WHERE now() < '${soon}'`];
  expect(
    await firstViolation(await prepare({ work, noRow: 'continue', maxPause: '0s' })),
  ).toBeDefined();
});

test('damage right after a crash counts, although a worker repairs it after the lease', async () => {
  const work = [
    'UPDATE job SET done = CASE WHEN NOT is_old(taken) THEN 2 ELSE 0 END',
    claim(leased),
    'UPDATE job SET taken = NULL',
  ];
  expect(await firstViolation(await prepare({ work, maxPause: '6m' }), 'crash')).toEqual({
    taken: 'AAAABBB',
    pauseMs: undefined,
  });
});

test.each([
  ['is found', 'true', undefined, 'AABBAABB'],
  ['needs a missing check', 'taken = ${taken}', undefined, undefined],
  ['is ignored with an explicit `when`', 'true', ['after'], undefined],
])('damage that the next worker hides %s', async (_, check, when, taken) => {
  const work = [
    `UPDATE job SET taken = now(), done = done + 1, id = \${attempt} WHERE ${leased} RETURNING taken`,
    `UPDATE job SET id = nullif(id, \${attempt}), taken = CASE WHEN NOT ${check} THEN taken END`,
  ];
  const query = 'SELECT id FROM job WHERE done > 0 AND id IS NOT NULL AND taken IS NULL';
  const keys = {
    work,
    maxPause: '6m',
    invariants: [{ sql: { name: 'leased', query, rows: 0, when } }],
  };
  expect((await firstViolation(await prepare(keys)))?.taken).toBe(taken);
});

test('an invariant that unfinished work always violates is checked only at the end', async () => {
  const step = 'UPDATE job SET done = done + 1';
  const even = noRows('even', 'SELECT id FROM job WHERE done % 2 = 1');
  expect(
    await firstViolation(await prepare({ work: [step, step], invariants: [even], maxPause: '0s' })),
  ).toBeUndefined();
});

test.each([
  ['pg_advisory_xact_lock', { outcome: 'rejected', error: 'deadlock' }],
  ['catching_lock', { outcome: 'failed' }],
])('after a jump, a deadlock in %s ends one worker: %j', async (lock, ending) => {
  const locks = ['${attempt}', '3 - ${attempt}'].map((key) => `SELECT ${lock}(${key})`);
  const { work, database } = await prepare({
    setup: `${setup} CREATE FUNCTION catching_lock(key int) RETURNS void LANGUAGE plpgsql AS $$
      BEGIN PERFORM pg_advisory_xact_lock(key); EXCEPTION WHEN OTHERS THEN NULL; END $$`,
    work: [["SET LOCAL deadlock_timeout = '1min'", "SET LOCAL lock_timeout = '10min'", ...locks]],
    maxPause: '0s',
  });
  const interleaver = new Interleaver(work, database, { elapsedMs: 32 * dayMs });
  for (const stop of ['1c', 'all'])
    for (const [at, worker] of ['A', 'B'].entries())
      await interleaver.runTo({ worker, owner: worker, attempt: at + 1, fence: null }, stop);
  await interleaver.close();
  const lastOf = (worker: string) =>
    interleaver.statements.findLast((one) => one.worker === worker);
  expect([lastOf('A'), lastOf('B')]).toMatchObject([
    { statement: '1d', outcome: 'committed' },
    ending,
  ]);
});
