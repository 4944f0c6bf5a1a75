import mysql from 'mysql2/promise';
import { expect, it, onTestFinished } from 'vitest';
import { openProxy } from '../../../../src/systems/sql/mysql/app/proxy.ts';
import { useLab } from '../../../helpers/servers.ts';
import { injectedError, proxyTo } from './fake-valve.ts';

const lab = useLab({ system: 'mysql' });

async function connect() {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const db = await mysql.createConnection({ uri: url, rowsAsArray: true });
  onTestFinished(() => db.end());
  await db.query('CREATE TEMPORARY TABLE t (n int) ENGINE = InnoDB');
  valve.exchanges.length = 0;
  const rows = async () => ((await db.query('SELECT n FROM t'))[0] as unknown[][]).flat();
  return { valve, db, rows };
}

it.each(['query', 'execute'] as const)('fails only the statement of a %s', async (method) => {
  const { valve, db, rows } = await connect();
  const add = (n: number) =>
    method === 'query'
      ? db.query('INSERT INTO t VALUES (?)', [n])
      : db.execute('INSERT INTO t VALUES (?)', [n]);
  await db.query('BEGIN');
  await db.query('REPLACE INTO t VALUES (1)');
  valve.failNext('INSERT');
  await expect(add(2)).rejects.toMatchObject({
    errno: 1205,
    message: expect.stringMatching(injectedError) as unknown,
  });
  expect(valve.exchanges.at(-1)?.reply).toMatchObject({ injected: true, uncommitted: true });
  await add(3);
  await db.query('COMMIT');
  expect(await rows()).toEqual([1, 3]);
});

it('rolls back the transaction of a failed COMMIT', async () => {
  const { valve, db, rows } = await connect();
  await db.query('BEGIN');
  await db.query('INSERT INTO t VALUES (1)');
  valve.failNext('COMMIT');
  await expect(db.commit()).rejects.toMatchObject({ errno: 1213, sqlState: '40001' });
  expect(valve.exchanges.at(-1)?.reply).not.toHaveProperty('uncommitted');
  expect(await rows()).toEqual([]);
});

it('sees a write in an executable comment', async () => {
  const { valve, db, rows } = await connect();
  await db.query("/*!50000 INSERT INTO t VALUES (length('*/secret')) */");
  expect(valve.exchanges).toMatchObject([
    {
      request: { text: 'INSERT INTO t VALUES (length(?))', effect: 'write' },
      reply: { text: '1 row' },
    },
  ]);
  expect(await rows()).toEqual([8]);
});

it('takes the rows that a write returns for those that it wrote', async () => {
  const { valve, db } = await connect();
  await db.query('INSERT INTO t VALUES (1) RETURNING n');
  await db.query('DELETE FROM t WHERE n = 2 RETURNING n');
  expect(valve.exchanges.map(({ reply }) => reply?.effect)).toEqual(['wrote', 'wrote-nothing']);
});
