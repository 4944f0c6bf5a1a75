/** A write that the proxy separates from its commit gets the same response, byte for byte, and leaves the same data. */
import pg from 'pg';
import { serialize } from 'pg-protocol';
import { expect, it, onTestFinished } from 'vitest';
import { splitterBy } from '../../../../src/chaos/proxy/framing.ts';
import { serverMessageEnd, typeOf } from '../../../../src/systems/sql/postgres/app/messages.ts';
import { openProxy } from '../../../../src/systems/sql/postgres/app/proxy.ts';
import { useLab } from '../../../helpers/servers.ts';
import { proxyTo } from './fake-valve.ts';

const lab = useLab({ system: 'postgres' });

const schema = `CREATE SCHEMA IF NOT EXISTS split_commits; SET search_path = split_commits;
  CREATE TABLE IF NOT EXISTS t (n int CHECK (n > 0) UNIQUE DEFERRABLE INITIALLY DEFERRED);
  CREATE OR REPLACE FUNCTION add(n int) RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (n) RETURNING n';
  CREATE OR REPLACE PROCEDURE add_two() LANGUAGE plpgsql AS
    'BEGIN INSERT INTO t VALUES (2); COMMIT; INSERT INTO t VALUES (3); END';
  DELETE FROM t; INSERT INTO t VALUES (1)`;

async function connect(url: string) {
  const db = new pg.Client(url);
  await db.connect();
  onTestFinished(() => db.end());
  await db.query(schema);
  return db;
}

/** Sends the messages at once. Resolves with the response, up to the last ReadyForQuery. */
function exchange({ connection: { stream } }: pg.Client, messages: readonly Buffer[]) {
  const splitter = splitterBy(serverMessageEnd);
  const response: Buffer[] = [];
  const countOf = (all: readonly Buffer[], types: string) =>
    all.filter((one) => types.includes(typeOf(one))).length;
  stream.removeAllListeners('data');
  return new Promise<readonly string[]>((resolve) => {
    stream.on('data', (chunk: Buffer) => {
      response.push(...splitter.push(chunk));
      if (countOf(response, 'Z') === countOf(messages, 'QS'))
        resolve(response.map((one) => one.toString('latin1')));
    });
    stream.write(Buffer.concat(messages));
  });
}

async function run(messages: readonly Buffer[], splits: boolean) {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const [db, other] = [await connect(url), await connect(lab.target)];
  const rows = async () =>
    (await other.query<{ n: number }>('TABLE t ORDER BY n')).rows.map(({ n }) => n);
  const beforeCommit: number[][] = [];
  valve.exchanges.length = 0;
  if (splits) valve.splitAll(async () => beforeCommit.push(await rows()));
  const response = await exchange(db, messages);
  const replies = valve.exchanges.map(({ reply }) => ({
    ...reply,
    committed: reply?.committed?.length,
  }));
  return { beforeCommit, outcome: { response, replies, rows: await rows() } };
}

const simple = serialize.query;
const sync = serialize.sync();
const execute = (text: string) => [
  serialize.parse({ text }),
  serialize.bind(),
  serialize.describe({ type: 'P' }),
  serialize.execute(),
];
const insert = (n: number) => `INSERT INTO t VALUES (${n})`;

const statements: [sql: string, beforeCommit: number[][]][] = [
  [insert(2), [[1]]],
  [`UPDATE t SET n = 5 RETURNING n, 'é'`, [[1]]],
  ['DELETE FROM t WHERE n = 9', [[1]]],
  [`WITH new AS (${insert(2)} RETURNING n) TABLE new`, [[1]]],
  ['SELECT add(2)', [[1]]],
  ['CALL add_two()', [[1, 2]]],
  [`DO 'BEGIN ${insert(2)}; RAISE NOTICE ''added''; END'`, [[1]]],
  // The first fails at once, and the second at its commit.
  [insert(0), [[1]]],
  [`${insert(1)} RETURNING n`, [[1]]],
  ['SELECT n FROM t FOR UPDATE', []],
  ['VACUUM t', []],
];

const cases: [name: string, messages: Buffer[], beforeCommit: number[][]][] = [
  ...statements.flatMap(([sql, beforeCommit]): typeof cases => [
    [`simple ${sql}`, [simple(sql)], beforeCommit],
    [`extended ${sql}`, [...execute(sql), sync], beforeCommit],
  ]),
  [
    'several statements',
    [simple(`LOCK t IN SHARE MODE; SET LOCAL work_mem = 99; ${insert(2)}; TABLE t`)],
    [[1]],
  ],
  ['several, of which one fails', [simple(`${insert(2)}; ${insert(0)}; ${insert(3)}`)], [[1]]],
  ['several whose commit fails', [simple(`${insert(2)}; ${insert(1)}`)], [[1]]],
  ['several with a COMMIT', [simple(`${insert(2)}; COMMIT; ${insert(3)}`)], []],
  ['a batch', [...execute(insert(2)), ...execute(insert(3)), sync], [[1]]],
  ['a batch that fails', [...execute(insert(0)), ...execute(insert(3)), sync], [[1]]],
  [
    'a pipeline',
    [...execute(insert(2)), sync, simple(insert(3)), simple('TABLE t')],
    [[1], [1, 2]],
  ],
  ['a pipelined transaction', ['BEGIN', insert(2), 'ROLLBACK'].map((sql) => simple(sql)), []],
  [
    'a Sync after an error',
    [...execute(insert(0)), serialize.flush(), ...execute(insert(2)), sync],
    [],
  ],
];

it.each(cases)('%s', async (_name, messages, beforeCommit) => {
  const [plain, split] = [await run(messages, false), await run(messages, true)];
  expect(split.outcome).toEqual(plain.outcome);
  expect(split.beforeCommit).toEqual(beforeCommit);
});

it.each([insert(2), `${insert(2)}; SELECT 1`])(
  'does not make %s idle in a transaction',
  async (sql) => {
    const { valve, url } = await proxyTo(lab.target, openProxy);
    const [db, other] = [await connect(url), await connect(lab.target)];
    await db.query("SET idle_in_transaction_session_timeout = '10ms'");
    valve.splitAll(() => other.query('SELECT pg_sleep(0.05)'));
    await db.query(sql);
    expect(valve.splits).toHaveLength(1);
    expect((await other.query('TABLE t')).rowCount).toBe(2);
  },
);
