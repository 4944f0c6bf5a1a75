/** The user's statements on real databases: values, rejections, row locks, validation and the control. */
import { readFileSync } from 'node:fs';
import pLimit from 'p-limit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { toScenario } from '../../../../src/scenario-run/commands/run/scenario-files.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { compileWork } from '../../../../src/scenario-run/work/compile.ts';
import type { WorkDatabase } from '../../../../src/chaos/services/work-database.ts';
import { Interleaver } from '../../../../src/scenario-run/work/interleaver.ts';
import { prepareWork } from '../../../../src/scenario-run/work/prepare.ts';
import { chaosCatalog } from '../../../../src/scenario-run/commands/catalog.ts';
import { workSystem as mysql } from '../../../../src/systems/sql/mysql/resource/work.ts';
import { workSystem as postgres } from '../../../../src/systems/sql/postgres/resource/work.ts';
import {
  balanceMatches,
  conditional,
  noRows,
  shopSetup,
  tokenAtRead,
  useStatementFiles,
  works,
  type StatementFile,
} from '../../../helpers/own-statements.ts';
import { firstViolation } from '../../../helpers/replayed-statements.ts';
import { useLab } from '../../../helpers/servers.ts';
import { runSetup } from '../../../../src/scenario-run/work/reset.ts';
import { until } from '../../../helpers/until.ts';
import { dialects } from './dialects.ts';

const catalog = await chaosCatalog();
const fileOf = useStatementFiles();
const signal = neverAborted();
const A = { worker: 'A', owner: 'A', attempt: 1, fence: '9007199254740993' };
const B = { ...A, worker: 'B', owner: 'B' };

describe.each([
  { name: 'postgres', system: postgres, time: 'timestamptz', blob: 'bytea', bytes: "'\\x00ff'" },
  { name: 'mysql', system: mysql, time: 'datetime(6)', blob: 'blob', bytes: "X'00ff'" },
])('on $name', ({ name, system, time, blob, bytes }) => {
  const dialect = name === 'mysql' ? dialects.mysql : dialects.postgres;
  const lab = useLab({ system: name });
  let database: WorkDatabase;
  beforeAll(async () => {
    database = await system.open(lab.target, 'user');
  });
  afterAll(() => database.close());

  function load(keys: StatementFile) {
    const file = fileOf(keys);
    const scenario = toScenario(catalog, readFileSync(file, 'utf8'), file);
    const work = compileWork(scenario.resource.work ?? expect.unreachable(), system);
    return { scenario, open: { work, database, url: lab.target, temporary: false } };
  }

  /** @param temporary restores a snapshot for each order, which is faster than `setup` */
  async function prepare(keys: StatementFile, temporary = false) {
    const { scenario, open } = load(keys);
    return prepareWork(scenario, { ...open, temporary }, { signal, inTurn: pLimit(1) });
  }

  const untimed = (keys: StatementFile) => prepare({ ...keys, maxPause: '0s' }, true);

  async function play(keys: StatementFile, turns = (one: Interleaver) => one.runTo(A, 'all')) {
    const { open } = load(keys);
    await runSetup(open, signal);
    const interleaver = new Interleaver(open.work, database);
    await turns(interleaver).finally(() => interleaver.close());
    return interleaver.statements.map(
      ({ worker, statement, outcome, result }) =>
        `${worker} ${statement} ${outcome === 'failed' ? result : outcome}`,
    );
  }

  test('values arrive unchanged, also in arithmetic', async () => {
    const setup = `CREATE TABLE v (t text, n int, i bigint, d decimal(40,20), w ${time}, b ${blob}, c char(3), j json, r float8, f bigint);
      INSERT INTO v VALUES ('it''s "é" \\\\ ? $1 \${t}; --', NULL, 9223372036854775805, 12345678901234567890.12345678901234567891,
        '2031-03-30 02:30:00.123456', ${bytes}, 'abc', '{"n": 9007199254740993}', 0.1, ${A.fence})`;
    const work = [
      'SELECT * FROM v; -- ${not-a-value}',
      'INSERT INTO v SELECT ${t}, ${n}, ${i} + 1 - 1, ${D} + 0, ${w}, ${b}, ${c}, ${j}, ${r}, ${fence} + 0',
    ];
    expect(await play({ setup, work })).toEqual(['A 1 committed', 'A 2 committed']);
    const [original, copy] = await database.query('SELECT v.*, md5(b) AS digest FROM v');
    expect(copy).toEqual(original);
  });

  test.each([
    ['SELECT 1 FROM wallet WHERE id = 2'],
    ['/* none */ DELETE FROM wallet WHERE id = 2'],
    ['UPDATE wallet SET balance = -1'],
    ['INSERT INTO orders VALUES (1, 0)'],
  ])('%s rejects the work and rolls back', async (statement) => {
    const work = [['UPDATE stock SET units = 5', statement], 'UPDATE stock SET units = 6'];
    expect(await play({ work })).toEqual(['A 1a rolled-back', 'A 1b rejected']);
    expect(await database.query('SELECT units FROM stock')).toEqual([{ units: '0' }]);
  });

  test.each([
    ['DELETE FROM wallet WHERE id = 2', 'committed'],
    ['DELETE FROM wallet WHERE id = 2 /* Required */', 'rejected'],
    ["SELECT '/* required */' FROM wallet WHERE id = 2", 'committed'],
    ['SELECT balance > 0 FROM wallet', 'committed'],
    ['SELECT balance > 0 FROM wallet /* required */', 'rejected'],
    ['SELECT balance = 0 FROM wallet /* required */', 'committed'],
    ['SELECT sum(amount) > 0 FROM credit /* required */', 'rejected'],
    ['SELECT EXISTS (SELECT 1 FROM credit) /* required, external */', 'rejected'],
    ['SELECT balance FROM wallet /* required */', 'committed'],
    ['SELECT count(*) FROM credit /* required */', 'committed'],
  ])('with noRow: continue, %s is %s', async (statement, outcome) => {
    expect(await play({ work: [statement], noRow: 'continue' })).toEqual([`A 1 ${outcome}`]);
  });

  test('no rollback undoes an external statement', async () => {
    const work = [
      [
        'UPDATE stock SET units = 5',
        "INSERT INTO credit VALUES ('x', 1) /* external */",
        'UPDATE wallet SET balance = -1',
      ],
    ];
    expect(await play({ work })).toEqual(['A 1a rolled-back', 'A 1b committed', 'A 1c rejected']);
    expect(await database.query('SELECT units, amount FROM stock, credit')).toEqual([
      { units: '0', amount: '1' },
    ]);
  });

  test('an external statement that waits for its own transaction is refused', async () => {
    const work = [['UPDATE stock SET units = 5', 'UPDATE stock SET units = 6 /* external */']];
    await expect(prepare({ work })).rejects.toThrow(/1b failed: it waits for a lock/);
  });

  test('an error that a trigger raises is a rejection', async () => {
    const setup = shopSetup + dialect.refusingTrigger;
    expect(await play({ setup, work: ['UPDATE stock SET units = 1'] })).toEqual(['A 1 rejected']);
  });

  test('a trigger that checks the data does not see the other transaction', async () => {
    const { control } = await prepare({
      maxPause: '0s',
      setup: shopSetup + dialect.checkingTrigger,
      work: ["INSERT INTO credit VALUES ('x', 1)"],
      invariants: [noRows('once', 'SELECT count(*) FROM credit HAVING count(*) > 1')],
    });
    expect((await control()).result).toBe('went-red');
  });

  test.each(['/* requierd */', '-- external'])('refuses the near miss %s', async (comment) => {
    await expect(prepare({ work: [`SELECT 1 ${comment}`], noRow: 'continue' })).rejects.toThrow(
      'not a mark',
    );
  });

  test('closing ends a running statement, and frees its locks', async () => {
    const work = [['UPDATE stock SET units = 5', `SELECT ${dialect.sleep}(600)`]];
    await play({ work }, async (interleaver) => {
      await interleaver.runTo(A, '1a');
      void interleaver.runTo(A, 'all');
      await until('it sleeps', async () => (await database.query(dialect.sleepers)).length > 0);
    });
    expect(await play({ work: ['UPDATE stock SET units = 1'] })).toEqual(['A 1 committed']);
  });

  const claim = (condition: string, value = 'now()') =>
    `UPDATE job SET taken = ${value} WHERE done = 0 AND (taken IS NULL OR ${condition})`;
  const job = (...work: string[]) => ({
    setup: `DROP TABLE IF EXISTS job; CREATE TABLE job (done int, taken ${time}, epoch bigint); INSERT INTO job VALUES (0, NULL, 0);`,
    invariants: [noRows('once', 'SELECT done FROM job WHERE done > 1')],
    work: [...work, 'UPDATE job SET done = done + 1'],
  });

  test.each([
    ['a deadline', claim('taken < now()', "now() + interval '5' minute"), 300_000],
    ['an age', claim("taken < CURRENT_TIMESTAMP - interval '4' hour"), 14_400_000],
    [
      'seconds',
      `UPDATE job SET epoch = ${dialect.epoch} + 60 WHERE done = 0 AND epoch < ${dialect.epoch}`,
      60_000,
    ],
  ])('a lease that is stored as %s runs out', async (_, statement, pauseMs) => {
    expect(
      await firstViolation(
        await prepare({ ...job(statement), maxPause: `${2 * pauseMs}ms` }, true),
      ),
    ).toEqual({
      taken: 'AABBBBAA',
      pauseMs,
    });
  });

  test('a lease on a clock that cannot be moved is no pass', async () => {
    const keys = job(claim(dialect.fixedClock));
    const prepared = await prepare({
      ...keys,
      setup: keys.setup + dialect.fixedClockSetup,
      lock: { name: 'j', lease: '200ms' },
    });
    expect(prepared.time.problem).toContain('shorter than lock.lease');
  });

  test('a default that is read counts as a fixed clock', async () => {
    const clock = name === 'mysql' ? 'sysdate()' : 'now()';
    await database.execute(
      `CREATE TABLE stamped (id int, created ${time} DEFAULT (${clock}))`,
      signal,
    );
    expect(
      await database.findFixedClock([
        'INSERT INTO stamped (id) VALUES (1)',
        'SELECT created FROM stamped',
      ]),
    ).toContain('stamped');
    expect(await database.findFixedClock(['SELECT now()'])).toBeUndefined();
  });

  test.each([
    [1, 'committed'],
    [2, 'ambiguous'],
  ])('a column that is returned as 1 and as %i is %s', async (second, outcome) => {
    const work = [`SELECT 1 AS n, ${second} AS n`, 'SELECT ${n}'];
    expect((await play({ work }))[1]).toContain(outcome);
  });

  test('a result of several rows feeds IN', async () => {
    const work = ['SELECT 2 AS n UNION SELECT 1', 'UPDATE stock SET units = 7 WHERE id IN (${n})'];
    expect(await play({ work })).toEqual(['A 1 committed', 'A 2 committed']);
  });

  test.each([
    [0, '2', '10'],
    [1, '3', '20'],
  ])('with retry: %i, an aborted transaction leaves %s calls', async (retry, calls, balance) => {
    const [isolation, read, write] = works.serializable[0];
    const work = [[isolation, read, "INSERT INTO credit VALUES ('x', 1) /* external */", write]];
    await play({ work, retry }, async (interleaver) => {
      for (const stop of ['1c', 'all'])
        for (const holder of [A, B]) await interleaver.runTo(holder, stop);
      expect(interleaver.statements.flatMap(({ error }) => error ?? [])).toEqual([
        name === 'mysql' ? 'deadlock' : 'serialization',
      ]);
    });
    expect(
      await database.query('SELECT balance, (SELECT count(*) FROM credit) AS calls FROM wallet'),
    ).toEqual([{ balance, calls }]);
  });

  test.each([
    [dialect.lock, 'rejected'],
    ['SELECT 1', 'committed'],
  ])('the end of a hold after %s leaves the next write %s', async (first, outcome) => {
    const { open } = load({
      work: [first, 'SELECT 1 /* external */', 'UPDATE stock SET units = 1'],
    });
    await runSetup(open, signal);
    const interleaver = new Interleaver(open.work, database, { elapsedMs: 0, endsSession: true });
    await interleaver.runTo(A, '1');
    for (const holder of [B, A]) await interleaver.runTo(holder, 'all');
    await interleaver.close();
    expect(interleaver.statements.slice(-2)).toMatchObject([
      { worker: 'A', outcome: 'committed' },
      { worker: 'A', outcome },
    ]);
  });

  test('an operation may need another one first', async () => {
    const work = { add: conditional.work, take: ['UPDATE stock SET units = 0 WHERE units = 1'] };
    expect(await untimed({ ...conditional, work })).toMatchObject({
      dependent: [],
      work: { operations: [{ prelude: undefined }, { prelude: 'add' }] },
    });
  });

  test('the control also runs written steps with three workers', async () => {
    const workers = ['one', 'two', 'three'];
    const { control } = await untimed({
      work: ['UPDATE stock SET units = units + 1'],
      invariants: [noRows('stock', 'SELECT units FROM stock WHERE units > 2')],
      workers,
      steps: workers.flatMap((worker) =>
        ['acquire', 'work', 'release'].map((step) => ({ [worker]: step })),
      ),
    });
    expect((await control()).result).toBe('went-red');
  });

  test("the control removes no condition on the user's database", async () => {
    const { control } = await prepare({ ...conditional, maxPause: '0s' });
    expect(await control()).toMatchObject({ result: 'not-needed', neverFailed: ['stock'] });
  });

  test('an update that changes nothing is accepted', async () => {
    expect(await play({ work: ['UPDATE stock SET units = 0'] })).toEqual(['A 1 committed']);
  });

  test.each([
    ['commits', (one: Interleaver) => one.runTo(A, 'all'), '20'],
    ['disconnects', (one: Interleaver) => one.disconnect('A'), '10'],
  ])('a blocked holder catches up when the other %s', async (_, end, balance) => {
    await play({ work: works.rowLock }, async (interleaver) => {
      await interleaver.runTo(A, '1a');
      await interleaver.runTo(B, 'all');
      expect(interleaver.statements).toHaveLength(1);
      await end(interleaver);
    });
    expect(await database.query('SELECT balance FROM wallet')).toEqual([{ balance }]);
  });

  test.each([
    ['no token', { work: works.noToken }, 'went-red', 'balance'],
    [
      'a read and a write in one transaction',
      { work: works.oneTransaction },
      'went-red',
      'balance',
    ],
    ['a row lock', { work: works.rowLock }, 'not-needed', 'need no lock'],
    [
      'NOWAIT',
      { work: [works.rowLock[0].map((one) => one.replace('FOR UPDATE', '$& NOWAIT'))] },
      'not-needed',
      'need no lock',
    ],
    [
      'a lock of the session',
      { work: [dialect.lock, ...works.oneTransaction] },
      'not-needed',
      'need no lock',
    ],
    [
      'an unlock before the commit',
      { work: [[dialect.lock, ...works.oneTransaction[0], dialect.unlock]] },
      'went-red',
      'balance',
    ],
    [
      'an unchecked try',
      { work: [dialect.tryLock, ...works.oneTransaction] },
      'went-red',
      'balance',
    ],
    [
      'a checked try',
      { work: [`${dialect.tryLock} /* required */`, ...works.oneTransaction] },
      'not-needed',
      'need no lock',
    ],
    ['a serializable transaction', { work: works.serializable }, 'not-needed', 'need no lock'],
    ['a strict comparison', { work: tokenAtRead(name, '<') }, 'not-needed', 'growing token'],
  ])('the control for %s', async (_, keys, result, note) => {
    const { control } = await untimed({
      invariants: [balanceMatches],
      ...keys,
      // With the name of a worker, each order would run twice.
      work: keys.work.map((item) => [item].flat().map((one) => one.replace('${worker}', "'x'"))),
    });
    expect((await control()).note).toContain(note);
    expect((await control()).result).toBe(result);
  });

  test.each([
    ['UPDATE stock SET units = ${nope}', 'unknown'],
    ['UPDATE stock SET units = ${fence}', 'ambiguous'],
    ['UPDATE stok SET units = 1', 'stok'],
    ['UPDATE stock SET', 'syntax'],
    ['SELECT id FROM stock, orders', 'failed.*ambiguous'],
    ['UPDATE stock SET units = 1 WHERE id = 2', 'no row'],
    ["INSERT INTO credit VALUES ('${worker}', 1)", 'quotes'],
    ['UPDATE stock SET units = ?', 'placeholder'],
    ['SELECT 1; SELECT 2', 'several'],
    ['COMMIT', 'transaction'],
    ['INCR stock', 'Redis'],
    ['SELECT 1 /* required */ /* optional */', 'both'],
  ])('refuses %s at its line', async (statement, reason) => {
    await expect(prepare({ work: ['SELECT * FROM wallet', statement] })).rejects.toThrow(
      new RegExp(`shop.yaml:9:7: statement 2 .*${reason}`),
    );
  });

  test.each([
    [{ invariants: [noRows('wrong', 'SELECT units FROM stock')] }, /shop.yaml:10:5: .*units = 0/],
    [{ invariants: [noRows('wrong', 'SELECT nope FROM stock')] }, /shop.yaml:10:5: .*nope/],
    [{ setup: `${shopSetup}CREATE TABLE once (id int)` }, /setup.sql:9:1: .*already exists/],
    [{ work: ['SELECT 1 AS n UNION SELECT 2', 'SELECT ${n}'] }, /shop.yaml:9:7: .*2 rows/],
  ])('refuses %j', async (keys, message) => {
    await expect(prepare({ ...conditional, ...keys })).rejects.toThrow(message);
  });
});
