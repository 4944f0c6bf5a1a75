import pg from 'pg';
import { serialize } from 'pg-protocol';
import { expect, it, onTestFinished } from 'vitest';
import { openProxy } from '../../../../src/systems/sql/postgres/app/proxy.ts';
import { useLab } from '../../../helpers/servers.ts';
import { injectedError, proxyTo } from './fake-valve.ts';

const lab = useLab({ system: 'postgres' });
const failure = { code: '40001', message: expect.stringMatching(injectedError) as unknown };

async function connect() {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const db = new pg.Client(url);
  await db.connect();
  onTestFinished(() => db.end());
  await db.query('CREATE TEMP TABLE t (n int)');
  valve.exchanges.length = 0;
  const rows = async () => (await db.query<{ n: number }>('TABLE t')).rows.map(({ n }) => n);
  /** Sends messages that end in a Sync, as a pipelining client does. Resolves with the responses. */
  const pipeline = (...messages: Buffer[]) =>
    new Promise<string[]>((resolve) => {
      const { connection } = db;
      const names: string[] = [];
      const listeners = ['parseComplete', 'commandComplete', 'errorMessage', 'readyForQuery'].map(
        (name) => [name, connection.listeners(name)] as const,
      );
      for (const [name] of listeners) connection.removeAllListeners(name);
      connection.on('commandComplete', ({ text }: { text: string }) => names.push(text));
      connection.on('errorMessage', ({ code }: { code: string }) => names.push(code));
      connection.on('readyForQuery', ({ status }: { status: string }) => {
        for (const [name, own] of listeners) {
          connection.removeAllListeners(name);
          for (const listener of own) connection.on(name, listener as () => void);
        }
        resolve([...names, status]);
      });
      connection.stream.write(Buffer.concat(messages));
    });
  return { valve, db, rows, pipeline };
}

const execute = (text: string) =>
  Buffer.concat([serialize.parse({ text }), serialize.bind(), serialize.execute()]);
const insert = (n: number) => execute(`INSERT INTO t VALUES (${n})`);
const [flush, sync] = [serialize.flush(), serialize.sync()];

it('aborts the transaction of a failed statement', async () => {
  const { valve, db, rows } = await connect();
  await db.query('BEGIN; INSERT INTO t VALUES (1)');
  valve.failNext('UPDATE');
  await expect(db.query('UPDATE t SET n = 2')).rejects.toMatchObject(failure);
  // The driver rejects at ErrorResponse, but the reply ends only with ReadyForQuery.
  await expect
    .poll(() => valve.exchanges[1]?.reply)
    .toMatchObject({ injected: true, uncommitted: true });
  await expect(rows()).rejects.toMatchObject({ code: '25P02' });
  expect(await db.query('COMMIT')).toMatchObject({ command: 'ROLLBACK' });
  expect(await rows()).toEqual([]);
});

it.each([{ text: 'COMMIT' }, { text: 'END', name: 'end' }])(
  'ends the transaction of a failed $text',
  async (commit) => {
    const { valve, db, rows } = await connect();
    await db.query('BEGIN; INSERT INTO t VALUES (1)');
    valve.failNext(commit.text);
    await expect(db.query(commit)).rejects.toMatchObject(failure);
    expect(await rows()).toEqual([]);
    expect(valve.exchanges.slice(1).map(({ reply }) => reply)).toEqual([
      {
        text: 'injected error',
        status: 'rejected',
        effect: 'wrote-nothing',
        injected: true,
        isError: true,
      },
      { text: '0 rows', status: 'rejected', isEmpty: true, effect: 'wrote-nothing', committed: [] },
    ]);
  },
);

it('keeps the statement that a failed request prepared', async () => {
  const { valve, db, rows } = await connect();
  const add = (n: number) => db.query({ name: 'add', text: 'INSERT INTO t VALUES ($1)' }, [n]);
  valve.failNext('INSERT');
  await expect(add(1)).rejects.toMatchObject(failure);
  await add(2);
  expect(await rows()).toEqual([2]);
});

it.each([
  [
    'INSERT',
    [execute('BEGIN'), execute('SAVEPOINT s'), insert(1), sync],
    ['BEGIN', 'SAVEPOINT', '40001', 'E'],
  ],
  [
    'DELETE',
    [insert(1), flush, execute('DELETE FROM t'), flush, insert(2), flush, sync],
    ['INSERT 0 1', '40001', 'I'],
  ],
  ['Sync', [insert(1), flush, sync], ['INSERT 0 1', '40001', 'I']],
  [
    'COMMIT',
    [execute('BEGIN'), insert(1), flush, execute('COMMIT'), flush, sync],
    ['BEGIN', 'INSERT 0 1', '40001', 'I'],
  ],
])('fails %s in a pipeline', async (text, messages, responses) => {
  const { valve, db, rows, pipeline } = await connect();
  valve.failNext(text);
  expect(await pipeline(...messages)).toEqual(responses);
  expect(valve.injected).toHaveLength(1);
  const done = valve.exchanges.filter(({ reply }) => reply?.status === 'accepted');
  expect(done.filter(({ reply }) => reply?.uncommitted !== true)).toEqual([]);
  await db.query('COMMIT');
  expect(await rows()).toEqual([]);
});

it.each([
  ['Sync', [sync]],
  ['SELECT * FROM t WHERE ?', [execute('SELECT * FROM t WHERE false'), sync]],
])('reports that a flushed write is committed by %s', async (text, messages) => {
  const { valve, pipeline } = await connect();
  await pipeline(insert(1), flush, ...messages);
  expect(valve.exchanges).toMatchObject([
    { reply: { status: 'accepted', uncommitted: true } },
    { request: { text, effect: 'write' }, reply: { status: 'accepted' } },
  ]);
  expect(valve.exchanges[1]?.reply).not.toHaveProperty('uncommitted');
});

it('stays in the transaction after a flushed ROLLBACK TO', async () => {
  const { valve, pipeline } = await connect();
  const statements = ['BEGIN', 'SAVEPOINT s', 'ROLLBACK TO s', 'ROLLBACK'];
  await pipeline(...statements.flatMap((text) => [execute(text), flush]), sync);
  expect(valve.exchanges.map(({ reply }) => reply?.uncommitted)).toEqual([
    true,
    true,
    true,
    undefined,
  ]);
});

it('decodes and fails a large-object call', async () => {
  const { valve, db, pipeline } = await connect();
  // lo_creat(-1), with a binary argument and result.
  const call = Buffer.from(
    '46' + '00000018' + '000003bd' + '000100010001' + '00000004ffffffff' + '0001',
    'hex',
  );
  valve.failNext('lo_creat');
  expect(await pipeline(call)).toEqual(['40001', 'I']);
  expect(await db.query('TABLE pg_largeobject_metadata')).toMatchObject({ rowCount: 0 });
  expect(valve.exchanges[0]?.request).toMatchObject({
    text: 'SELECT lo_creat(?)',
    effect: 'write',
  });
});
