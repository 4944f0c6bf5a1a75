/** How many orders long work needs, and how many round trips and retained statements they cost. */
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { withCommits } from '../../../../src/chaos/model/sql-work.ts';
import { growingTokens } from '../../../../src/scenario-run/work/orders.ts';
import { playAll } from '../../../../src/scenario-run/work/replayer.ts';
import { runSetup } from '../../../../src/scenario-run/work/reset.ts';
import { ordersOf } from '../../../../src/scenario-run/work/third-holder.ts';
import { noRows } from '../../../helpers/own-statements.ts';
import { usePreparedWork } from '../../../helpers/replayed-statements.ts';

const prepareFile = usePreparedWork('postgres');
const signal = neverAborted();
const setup = 'CREATE TABLE job (id serial, done int, note text); INSERT INTO job VALUES (0, 0);';
const invariants = [noRows('positive', 'SELECT id FROM job WHERE done < 0')];
const prepare = (last: string) =>
  prepareFile({
    setup,
    invariants,
    maxPause: '5s',
    work: ['SELECT id FROM job', 'SELECT done FROM job', 'SELECT note FROM job', last],
  });
const update = 'UPDATE job SET done = ${done} + 1';

test('long work that reads no clock runs each order once, and keeps each statement once', async () => {
  const prepared = await prepare(update);
  const orders = ordersOf(prepared, growingTokens, 'overlap');
  // A stops after 1 to 7 steps and B after 1 to 8, or A follows 1 to 8 steps of B, or B follows A. 8 have a third worker.
  expect(orders).toHaveLength(7 * 8 + 8 + 1 + 8);
  const results = await prepared.replayer.series(signal, (play) => playAll(play, orders));
  const statements = results.flatMap((result) => result.statements);
  expect(statements).toHaveLength(65 * 8 + 8 * 12);
  expect(new Set(statements).size).toBe(new Set(statements.map((one) => JSON.stringify(one))).size);
  // Each of three workers has four statements. They vary by the value that they read or bind, and by a wait.
  const contents = statements.map((one) => JSON.stringify({ ...one, commitPosition: undefined }));
  expect(new Set(contents).size).toBe(22);
  // A statement is also kept for each position of its commit.
  expect(new Set(statements).size).toBe(112);
});

test('a commit with a late reply stands before the statement that waited for it', async () => {
  const prepared = await prepare(update);
  const openSession = prepared.database.openSession.bind(prepared.database);
  const spy = vi.spyOn(prepared.database, 'openSession').mockImplementation(async () => {
    const session = await openSession();
    const commit = session.commit.bind(session);
    return Object.assign(session, { commit: () => commit().then(() => sleep(5)) });
  });
  onTestFinished(() => {
    spy.mockRestore();
  });
  const orders = ordersOf(prepared, growingTokens, 'overlap');
  const results = await prepared.replayer.series(signal, (play) => playAll(play, orders));
  const beforeWaits = results.flatMap(({ statements }) =>
    withCommits(statements).filter((_, at, all) => {
      const next = all[at + 1];
      return next?.isCommit === false && next.statement.waited === true;
    }),
  );
  expect(new Set(beforeWaits.map(({ isCommit }) => isCommit))).toEqual(new Set([true]));
  expect(new Set(results.flatMap(({ statements }) => statements)).size).toBe(112);
});

test('long work that reads a clock also runs with a pause', async () => {
  const prepared = await prepare(`${update}, note = now()`);
  const orders = ordersOf(prepared, growingTokens, 'overlap');
  expect(orders.filter(({ elapsedMs }) => elapsedMs === 0)).toHaveLength(73);
  expect(orders.filter(({ elapsedMs }) => elapsedMs > 0)).toHaveLength(73);
});

test('a transaction of one statement takes two writes to the server', async () => {
  const session = await (await prepare(update)).database.openSession();
  onTestFinished(() => session.close());
  const spies = [vi.spyOn(Socket.prototype, '_write'), vi.spyOn(Socket.prototype, '_writev')];
  await session.begin();
  await session.run(['UPDATE job SET done = 1']);
  await session.commit();
  const sockets = spies.flatMap(({ mock }) => mock.contexts as Socket[]);
  // The lab's relay runs in this process too. It writes to a Unix socket, and to one that it accepted.
  const isClient = (socket: Socket) =>
    socket.remotePort !== undefined && Reflect.get(socket, 'server') === null;
  const writes = sockets.filter(isClient).length;
  for (const spy of spies) spy.mockRestore();
  expect(writes).toBe(2);
});

const stamp = 'extract(epoch FROM now())';
const insert = 'INSERT INTO job (done) VALUES (1)';

test('the server finds each way to read its clock', async () => {
  const prepared = await prepare(update);
  const { database } = prepared;
  const isClockFree = async (statement: string, script = '') => {
    await database.erase();
    await runSetup(prepared, signal);
    if (script !== '') await database.execute(script, signal);
    return database.isClockFree?.([statement]);
  };
  for (const statement of [insert, "SELECT 'now()' AS now, count(*) FROM job -- now()"])
    expect(await isClockFree(statement), statement).toBe(true);
  for (const [statement, script] of [
    ['SELECT CURRENT_DATE'],
    ['SELECT timeofday()'],
    ["SELECT 'now'::timestamptz"],
    ['SELECT note::date FROM job'],
    ["SELECT '{now}'::date[]"],
    ["SELECT '[now,)'::tstzrange"],
    ['SELECT pid FROM pg_stat_activity'],
    ["SET LOCAL lock_timeout = '1s'"],
    [insert, `ALTER TABLE job ADD at numeric DEFAULT ${stamp}`],
    [insert, `ALTER TABLE job ADD CHECK (done < ${stamp})`],
    [insert, `CREATE DOMAIN stamp AS numeric DEFAULT ${stamp}; ALTER TABLE job ADD at stamp`],
    [insert, `CREATE POLICY old ON job USING (done < ${stamp})`],
    ['SELECT id FROM old', `CREATE VIEW old AS SELECT id FROM job WHERE done < ${stamp}`],
    ['SELECT at()', `CREATE FUNCTION at() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT ${stamp}'`],
  ] as const)
    expect(await isClockFree(statement, script), script ?? statement).toBe(false);
});
