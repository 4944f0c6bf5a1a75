/** A temporary server accepts the login and the database of a program's own configuration. */
import { Etcd3 } from 'etcd3';
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openEtcd } from '../../../src/systems/etcd/app/app-service.ts';
import { openProxy } from '../../../src/systems/etcd/app/proxy.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { openPostgresService } from '../../../src/systems/sql/postgres/app/app-service.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';
import { rowsOf } from '../../helpers/postgres.ts';
import { describeMysqlLogins } from './own-logins.contract.ts';
import { useAdaptedServer } from './own-logins.ts';

describe('MariaDB', describeMysqlLogins);

describe('PostgreSQL', () => {
  const at = useAdaptedServer('postgres');
  const run = (database: string, statement: string) =>
    rowsOf(`postgres://shop:whatever@127.0.0.1:${at.port}/${database}`, statement);
  const wallet = 'CREATE TABLE wallet AS SELECT 0 AS balance';
  const balances = async () => at.server.sql?.query('SELECT balance FROM wallet');

  it.each(['', '?sslmode=no-verify'])('gives the prepared data to any login%s', async (options) => {
    await at.server.sql?.execute(wallet);
    await run('shop_development', 'ALTER TABLE wallet OWNER TO shop');
    const deposit = 'UPDATE wallet SET balance = 10 RETURNING current_user';
    expect(await run(`shop_development${options}`, deposit)).toEqual(['shop']);
    expect(await balances()).toEqual([{ balance: '10' }]);
  });

  it('keeps the role after an erase, so that a snapshot stays valid', async () => {
    await Promise.all([run('shop', 'SELECT 1'), run('shop', 'SELECT 1')]);
    await at.server.erase();
    await at.server.sql?.execute(wallet);
    const restore = await at.server.data?.snapshot();
    await run('shop', 'UPDATE wallet SET balance = 10');
    expect(await restore?.()).toBe(true);
    expect(await balances()).toEqual([{ balance: '0' }]);
  });

  it('lets a step create the database before each run, and keeps a second one apart', async () => {
    for (let count = 0; count < 2; count += 1) {
      await at.server.erase();
      await run('postgres', 'CREATE DATABASE shop');
      for (const database of ['shop', 'queue']) await run(database, wallet);
      await run('queue', 'UPDATE wallet SET balance = 10');
      expect(await balances()).toEqual([{ balance: '0' }]);
    }
  });

  it('applies the privileges of a role that a step has created', async () => {
    await at.server.sql?.execute(`${wallet}; CREATE USER shop`);
    await expect(run('shop', 'TABLE wallet')).rejects.toMatchObject({ code: '42501' });
  });

  it("changes no login on the user's server", async () => {
    const server = await openPostgresService(at.target, 'user');
    onTestFinished(() => server.close());
    expect(server.adaptLogin).toBeUndefined();
  });
});

it('the proxy of a temporary etcd accepts any login', async () => {
  const lab = await startTestLab(parseTestSpec('etcd', undefined, []));
  onTestFinished(() => lab.stop());
  const server = await openEtcd(parseTarget(lab.target), 'temporary');
  onTestFinished(() => server.close());
  const admit = () => Promise.resolve(() => Promise.resolve(undefined));
  const proxy = await openProxy(server, { admit, undecodable: () => undefined });
  onTestFinished(() => proxy.close());
  const hosts = server.url(proxy.endpoint);
  const client = new Etcd3({ hosts, auth: { username: 'shop', password: 'whatever' } });
  onTestFinished(() => {
    client.close();
  });
  await client.put('stock').value('8');
  const post = async (path: string, body: object, headers = {}) =>
    (
      await fetch(`${hosts}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers })
    ).json();
  const login = await post('auth/authenticate', { name: 'shop', password: 'whatever' });
  const { token: authorization } = login as { token: string };
  expect(await post('kv/range', { key: btoa('stock') }, { authorization })).toMatchObject({
    kvs: [{ value: btoa('8') }],
  });
});

describe('Redis', () => {
  const at = useAdaptedServer('redis');

  it.each([':whatever', 'shop:whatever'])('accepts the login %s', async (login) => {
    const client = new Redis(`redis://${login}@127.0.0.1:${at.port}/3`);
    onTestFinished(() => {
      client.disconnect();
    });
    await client.set('stock', '8');
    expect(await at.server.data?.read?.(10, () => false)).toMatchObject([{ record: '3:stock' }]);
  });
});
