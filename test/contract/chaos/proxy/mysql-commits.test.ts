/** A write that the proxy separates from its commit gets the same result, and leaves the same data and session. */
import mysql from 'mysql2/promise';
import { expect, it, onTestFinished } from 'vitest';
import { openProxy } from '../../../../src/systems/sql/mysql/app/proxy.ts';
import { useLab } from '../../../helpers/servers.ts';
import { proxyTo } from './fake-valve.ts';

const lab = useLab({ system: 'mysql' });

const schema = `CREATE OR REPLACE TABLE split_commits (n int AUTO_INCREMENT PRIMARY KEY) ENGINE = InnoDB;
  INSERT INTO split_commits VALUES (1);
  CREATE OR REPLACE FUNCTION split_add(n int) RETURNS int BEGIN INSERT INTO split_commits VALUES (n); RETURN n; END`;
const insert = (n: number | string) => `INSERT INTO split_commits VALUES (${n})`;
const session = 'SELECT @@autocommit, @@in_transaction, LAST_INSERT_ID()';

type Method = 'query' | 'execute';

async function connect(uri: string) {
  const db = await mysql.createConnection({ uri, rowsAsArray: true, multipleStatements: true });
  onTestFinished(() => db.end());
  return db;
}

async function run(method: Method, sql: string, splits: boolean, before = 'DO 0') {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const [db, other] = [await connect(url), await connect(lab.target)];
  const rows = async () =>
    ((await other.query('SELECT n FROM split_commits'))[0] as unknown[][]).flat();
  await other.query(schema);
  await db.query(before);
  const beforeCommit: unknown[][] = [];
  if (splits) valve.splitAll(async () => beforeCommit.push(await rows()));
  const result = await (method === 'query' ? db.query(sql) : db.execute(sql)).then(
    ([own]) => own,
    (error: unknown) => (error as { errno: number }).errno,
  );
  valve.stopSplitting();
  const [state] = await db.query(session);
  const replies = valve.exchanges.map(({ reply }) => ({
    ...reply,
    committed: reply?.committed?.length,
  }));
  const outcome = { result, state, replies, rows: await rows() };
  await db.query('ROLLBACK');
  return { beforeCommit, outcome };
}

const statements: [sql: string, beforeCommit: number[][], before?: string][] = [
  [insert('NULL'), [[1]]],
  [`${insert(2)} RETURNING n`, [[1]]],
  ['UPDATE split_commits SET n = 5', [[1]]],
  ['DELETE FROM split_commits WHERE n = 9', [[1]]],
  ['SELECT split_add(2)', [[1]]],
  [insert(1), [[1]]],
  [insert(3), [[1]], 'SET completion_type = CHAIN'],
  [insert(4), [], 'BEGIN'],
  [insert(5), [], 'SET autocommit = 0'],
  ['TRUNCATE split_commits', []],
];

it.each(
  statements.flatMap(([sql, beforeCommit, before]) =>
    (['query', 'execute'] as const).map((method) => ({ method, sql, beforeCommit, before })),
  ),
)('$method $sql', async ({ method, sql, beforeCommit, before }) => {
  const plain = await run(method, sql, false, before);
  const split = await run(method, sql, true, before);
  expect(split.outcome).toEqual(plain.outcome);
  expect(split.beforeCommit).toEqual(beforeCommit);
});

it('does not join statements that commit one by one', async () => {
  const { beforeCommit, outcome } = await run('query', `${insert(2)}; ${insert(3)}`, true);
  expect(beforeCommit).toEqual([]);
  expect(outcome.rows).toEqual([1, 2, 3]);
});

it('keeps the locks of LOCK TABLES', async () => {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const [db, other] = [await connect(url), await connect(lab.target)];
  await other.query(`${schema}; SET lock_wait_timeout = 0`);
  await db.query('LOCK TABLES split_commits WRITE');
  valve.splitAll(() => Promise.resolve());
  await db.query(insert(2));
  expect(valve.splits).toHaveLength(1);
  await expect(other.query(insert(3))).rejects.toMatchObject({ errno: 1205 });
});
