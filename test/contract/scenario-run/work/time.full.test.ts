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

test('after a jump, a deadlock is detected, and a timeout fires only when it is due', async () => {
  const [own, other] = ['${attempt}', '3 - ${attempt}'].map(
    (key) => `SELECT pg_advisory_xact_lock(${key})`,
  ) as [string, string];
  const { work, database } = await prepare({
    work: [["SET LOCAL lock_timeout = '10min'", own, other]],
  });
  const interleaver = new Interleaver(work, database, { elapsedMs: 32 * dayMs });
  for (const stop of ['1b', 'all'])
    for (const [at, worker] of ['A', 'B'].entries())
      await interleaver.runTo({ worker, owner: worker, attempt: at + 1, fence: null }, stop);
  await interleaver.close();
  expect(interleaver.statements.flatMap(({ error }) => error ?? [])).toEqual(['deadlock']);
  const session = await database.openSession();
  await session.run(['SET statement_timeout = 200']);
  await expect(session.run(['SELECT pg_sleep(20)'])).rejects.toMatchObject({ code: '57014' });
  await session.close();
});
