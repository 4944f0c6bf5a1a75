import fc from 'fast-check';
import { serialize } from 'pg-protocol';
import { describe, expect, it } from 'vitest';
import { maskName } from '../../../src/chaos/proxy/mask.ts';
import { RedisCodec } from '../../../src/systems/redis/app/wire.ts';
import { PostgresCodec } from '../../../src/systems/sql/postgres/app/wire.ts';
import { normalizeStatement } from '../../../src/systems/sql/statements/statement.ts';

describe('PostgreSQL', () => {
  it('frames up to Sync or Flush and remembers statements, however the bytes are split', () => {
    const execute = [
      serialize.bind({ statement: 'credit', values: ['secret'] }),
      serialize.execute(),
    ];
    const bytes = Buffer.concat([
      serialize.parse({ name: 'credit', text: 'UPDATE t SET n = $1' }),
      serialize.flush(),
      ...execute,
      serialize.sync(),
      ...execute,
      serialize.flush(),
      serialize.query('COMMIT'),
    ]);
    for (let at = 0; at < bytes.length; at += 1) {
      const codec = new PostgresCodec();
      const frames = [bytes.subarray(0, at), bytes.subarray(at)].flatMap((chunk) => [
        ...codec.fromClient(chunk),
      ]);
      expect(Buffer.concat(frames.map((frame) => frame.bytes))).toEqual(bytes);
      expect(frames.map(({ request }) => request?.text)).toEqual([
        undefined,
        'UPDATE t SET n = ?',
        'UPDATE t SET n = ?',
        'COMMIT',
      ]);
    }
  });

  it.each([
    'SELECT pg_advisory_unlock_all();\nCLOSE ALL;\nUNLISTEN *;\nRESET ALL;',
    'SET SESSION AUTHORIZATION DEFAULT;RESET ALL;CLOSE ALL;UNLISTEN *;SELECT pg_advisory_unlock_all();DISCARD SEQUENCES;DISCARD TEMP',
  ])('takes the reset of a pool for setup, unless it may release a lock: %j', (reset) => {
    const codec = new PostgresCodec(undefined, (name) => name === 'now');
    const isSetupAfter = (sql: string) =>
      [sql, reset].flatMap((one) => [...codec.fromClient(serialize.query(one))]).at(-1)?.request
        ?.setup;
    expect(isSetupAfter('UPDATE t SET at = now()')).toBe(true);
    expect(isSetupAfter('SELECT pg_advisory_lock(7)')).toBe(false);
    expect(isSetupAfter('SELECT 1')).toBe(true);
    expect(isSetupAfter('SELECT take_my_lock()')).toBe(false);
    expect(isSetupAfter('CALL take_my_lock()')).toBe(false);
  });

  it('removes every kind of literal', () => {
    fc.assert(
      fc.property(fc.string(), (value) => {
        const literals = [
          `'${value.replaceAll("'", "''")}'`,
          `E'${value.replace(/['\\]/g, '\\$&')}'`,
          `$body$${value}$body$`,
          '-1.5',
        ];
        expect(normalizeStatement(`INSERT INTO t2 /* id */ VALUES (${literals.join(', ')});`)).toBe(
          'INSERT INTO t2 VALUES (?)',
        );
      }),
    );
  });
});

describe('Redis', () => {
  const decode = (codec: RedisCodec, ...lines: string[]) =>
    codec
      .fromClient(Buffer.from(lines.map((line) => `${line}\r\n`).join('')))
      .map(({ request }) => request);

  it('makes a transaction one request, in the selected database', () => {
    const requests = decode(
      new RedisCodec(),
      'AUTH secret',
      'SELECT 3',
      'MULTI',
      'SET order:7 secret',
      'EXEC',
    );
    expect(requests.filter((request) => request?.effect !== 'control')).toMatchObject([
      { text: 'EXEC (SET order:*)', effect: 'write', records: ['3:order:7'] },
    ]);
  });

  it("takes Redisson's bookkeeping for setup, and its unlock latch for no lock", () => {
    const latch = 'redisson_unlock_latch:{job}:0d2f';
    const lines = ['EVAL probe 2 test1 test2', `EVAL unlock 2 job ${latch}`, `DEL ${latch}`];
    expect(decode(new RedisCodec(), ...lines)).toMatchObject([
      { setup: true },
      { setup: false, records: ['0:job'] },
      { setup: true, records: [] },
    ]);
  });

  it('keeps one description of the data for the requests of a batch', () => {
    const lines = ['HSET item:1 price 1', 'HSET item:2 price 2', 'HSET item:3 stock 3'];
    const accesses = decode(new RedisCodec(), ...lines).map((request) => request?.access);
    expect(accesses.map((one) => one?.writes[0]?.columns?.join())).toEqual([
      'price',
      'price',
      'stock',
    ]);
    expect(new Set(accesses).size).toBe(2);
  });

  it.each([
    ['SET lock a IFEQ a PX 3000', { unconditional: false, onlyReplaces: true }],
    ['SET lock a ifdeq 0123456789abcdef', { unconditional: false, onlyReplaces: true }],
    ['SET lock a IFNE b', { unconditional: false, onlyReplaces: false }],
    ['SET lock ifeq PX 3000', { unconditional: true, onlyReplaces: false }],
  ])('knows the condition of %s', (line, facts) => {
    expect(decode(new RedisCodec(), line)).toMatchObject([facts]);
  });

  it('does not mistake a pushed message for a reply', () => {
    const codec = new RedisCodec();
    decode(codec, 'SUBSCRIBE c', 'PING');
    const frames = codec.fromServer(
      Buffer.from('*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n>1\r\n+x\r\n+PONG\r\n'),
    );
    expect(frames.map(({ completed }) => completed.length)).toEqual([0, 0, 1]);
  });
});

it.each([
  ['lock:order:42', 'lock:order:*'],
  ['/v1/jobs/7ad81cb1-94c7-4371-9fe1-05849cad3f8e/done', '/v1/jobs/*/done'],
  ['/hooks/Xk_aQzLpWvBnMdTgRsUa', '/hooks/*'],
  ['/invoices\\x00lock', '/invoices\\x00lock'],
  ['/invoices\\x00788489215m', '/invoices\\*'],
  ['orderProcessingLock:shard12', 'orderProcessingLock:shard*'],
])('masks %s', (name, masked) => {
  expect(maskName(name)).toBe(masked);
});

it.each([0, 1, 2])('describes a PUBLISH to %i subscribers like any other', (subscribers) => {
  const codec = new RedisCodec();
  codec.fromClient(Buffer.from('PUBLISH heartbeat 1\r\n'));
  const [frame] = codec.fromServer(Buffer.from(`:${subscribers}\r\n`));
  expect(frame?.completed).toMatchObject([[{}, { text: 'ok', status: 'accepted' }]]);
});

it.each([
  ['PUBLISH jobs 1', true],
  ['PUBSUB NUMSUB jobs', true],
  ['DBSIZE', undefined],
  ['GET jobs', undefined],
])('knows whether %s uses no data', (command, usesNoData) => {
  const codec = new RedisCodec();
  codec.fromClient(Buffer.from(`${command}\r\n`));
  const [frame] = codec.fromServer(Buffer.from(':1\r\n'));
  expect(frame?.completed.map(([request]) => request.usesNoData)).toEqual([usesNoData]);
});
