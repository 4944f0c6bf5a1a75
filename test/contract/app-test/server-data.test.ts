import { Etcd3 } from 'etcd3';
import { Redis } from 'ioredis';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
import { attach } from '../../../src/systems/zookeeper/client/attach.ts';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';
import { describeSqlData } from './server-data.contract.ts';

describeSqlData({
  system: 'postgres',
  schema: String.raw`CREATE TYPE mood AS ENUM ('calm');
    CREATE TABLE account (id int PRIMARY KEY, gone int, balance int, "Odd name" text, mood mood, tags text[],
      doc jsonb, raw bytea, twice int GENERATED ALWAYS AS (balance * 2) STORED);
    ALTER TABLE account DROP COLUMN gone;
    CREATE TABLE entry (id int GENERATED ALWAYS AS IDENTITY, account int REFERENCES account (id));
    INSERT INTO account VALUES (1, 100, E'a,"b"\\ (c)', 'calm', '{x,"y z",NULL}', '{"a": [1]}', '\x00ff');
    CREATE FUNCTION count_entry() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN UPDATE account SET balance = balance + 1; RETURN NEW; END $$;
    CREATE TRIGGER counted AFTER INSERT ON entry FOR EACH ROW EXECUTE FUNCTION count_entry();
    INSERT INTO entry (account) VALUES (1);`,
  counted: {
    wide: 'serial PRIMARY KEY',
    narrow: 'smallint GENERATED ALWAYS AS IDENTITY (START 30000)',
  },
  draw: "nextval('free')",
  everything: [
    `CREATE ROLE shop; CREATE USER clerk IN ROLE shop; CREATE DATABASE reporting OWNER shop;
    GRANT CONNECT ON DATABASE postgres TO clerk; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO shop, PUBLIC;
    CREATE SCHEMA sales AUTHORIZATION shop; ALTER DATABASE postgres SET search_path = sales, public;
    ALTER ROLE postgres SET extra_float_digits = -3; ALTER SYSTEM SET work_mem = '5MB'`,
    `CREATE EXTENSION citext SCHEMA pg_catalog; CREATE DOMAIN amount AS int NOT NULL CHECK (VALUE > 0);
    CREATE TABLE box (n amount, share float8); INSERT INTO box VALUES (1, 1 / 3.0);
    CREATE TABLE crate (label citext) INHERITS (box); INSERT INTO crate VALUES (2, 0, 'a');
    CREATE TABLE event (n serial) PARTITION BY LIST (n); CREATE TABLE event_rest PARTITION OF event DEFAULT;
    CREATE TABLE bare (); INSERT INTO bare SELECT; CREATE SEQUENCE cached CACHE 20;
    CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM box; CREATE UNIQUE INDEX ON total (n);
    CREATE POLICY mixed ON box TO nobody, shop USING (true); CREATE POLICY skipped ON box TO "No body" USING (true);
    COMMENT ON POLICY skipped ON box IS ''; CREATE PUBLICATION changes; SELECT lo_from_bytea(7, 'a');
    CREATE FOREIGN DATA WRAPPER remote; CREATE SERVER other FOREIGN DATA WRAPPER remote;
    CREATE CAST (point AS date) WITH INOUT; CREATE COLLATION pg_catalog.plain FROM "C";
    CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no'; END $$;
    CREATE EVENT TRIGGER guard ON ddl_command_start WHEN TAG IN ('DROP SCHEMA') EXECUTE FUNCTION refuse()`,
  ],
  writes: `UPDATE box SET n = n + 1; INSERT INTO event VALUES (DEFAULT); DELETE FROM bare; SELECT nextval('cached')`,
  probe: `SELECT share = 1 / 3.0::float8 AS exact, (SELECT roles FROM pg_policies) FROM ONLY sales.box`,
  written: ['bare', 'box', 'crate', 'event', 'reporting.report'],
  unsaved: [
    'GRANT INSERT ON box TO clerk',
    'CREATE ROLE late',
    "SELECT lo_put(7, 0, 'b')",
    'DELETE FROM crate; REFRESH MATERIALIZED VIEW CONCURRENTLY total',
    "ALTER DATABASE reporting SET work_mem = '6MB'",
  ],
  reporting: {
    schema: 'CREATE TABLE report (n serial)',
    write: 'INSERT INTO report VALUES (DEFAULT)',
  },
  async connect(url) {
    const client = new pg.Client(url);
    await client.connect();
    return {
      run: (text) => client.query({ name: text.slice(0, 6), text }),
      close: () => client.end(),
    };
  },
});

async function open(system: string) {
  const lab = await startTestLab(parseTestSpec(system, undefined, []));
  onTestFinished(() => lab.stop());
  const target = parseTarget(lab.target);
  const server = await (await appSystems()).get(system)?.openLock(target);
  if (server?.data === undefined) throw new Error(system);
  onTestFinished(() => server.close());
  return { server, target, data: server.data };
}

it('restores and reads every type of Redis key, in every database', async () => {
  const { server, data } = await open('redis');
  const redis = new Redis(server.url());
  onTestFinished(() => {
    redis.disconnect();
  });
  const binary = Buffer.from([0, 255, 92]);
  await redis
    .pipeline()
    .set(binary, binary, 'PX', 600_000)
    .hset('h', 'f', 'v')
    .rpush('l', 'x', 'x')
    .sadd('s', 'x')
    .zadd('z', 2, 'x')
    .xadd('x', '*', 'f', 'v')
    .select(3)
    .set('other', '1')
    .exec();
  const read = async () =>
    Object.fromEntries(
      (await data.read?.(100, () => false))?.map(({ record = '', rows }) => [record, rows]) ?? [],
    );
  const before = await read();
  expect(before).toMatchObject({
    '0:h': [{ f: 'v' }],
    '0:l': [{ value: 'x' }, { value: 'x' }],
    '0:s': [{ value: 'x' }],
    '0:z': [{ value: 'x', score: '2' }],
    '0:x': [{ f: 'v' }],
    '3:other': [{ value: '1' }],
  });
  const restore = await data.snapshot();
  await redis.pipeline().incr('other').select(0).set('new', '1').del(binary).exec();
  expect(await restore?.()).toBe(true);
  expect(await read()).toEqual(before);
  expect(await redis.getBuffer(binary)).toEqual(binary);
  expect(await redis.pttl(binary)).toBeGreaterThan(0);
});

it('restores etcd keys, unless one has a lease', async () => {
  const { server, data } = await open('etcd');
  const etcd = new Etcd3({ hosts: server.url() });
  onTestFinished(() => {
    etcd.close();
  });
  await etcd.put('stock').value('8');
  const restore = await data.snapshot();
  await etcd.put('stock').value('7');
  await etcd.lease(60, { autoKeepAlive: false }).put('lock').value('A');
  expect(await data.snapshot()).toBeUndefined();
  expect(await restore?.()).toBe(true);
  expect(await etcd.getAll().strings()).toEqual({ stock: '8' });
});

it('restores ZooKeeper nodes, unless one is ephemeral', async () => {
  const { target, data } = await open('zookeeper');
  const client = await attach({
    target,
    session: undefined,
    requestedTimeoutMs: 30_000,
    lastZxid: 0n,
    requestTimeoutMs: 10_000,
  });
  onTestFinished(() => {
    client.drop('the test ended');
  });
  await client.create('/shop', Buffer.alloc(0), 'persistent');
  await client.create('/shop/stock', Buffer.from('8'), 'persistent');
  const restore = await data.snapshot();
  await client.setData('/shop/stock', Buffer.from('7'), -1);
  await client.create('/shop/lock', Buffer.alloc(0), 'ephemeral');
  expect(await data.snapshot()).toBeUndefined();
  expect(await restore?.()).toBe(true);
  expect((await client.getChildren('/shop')).children).toEqual(['stock']);
  expect((await client.getData('/shop/stock')).data.toString()).toBe('8');
});
