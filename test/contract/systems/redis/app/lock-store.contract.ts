/** How `test` reads and ends a lock that is one field of a hash. */
import { expect, onTestFinished, test } from 'vitest';
import { openRedis } from '../../../../../src/systems/redis/app/app-service.ts';
import { parseTarget } from '../../../../../src/systems/registry.ts';
import { until } from '../../../../helpers/until.ts';
import type { useRedis } from '../restricted/server.ts';

type Server = ReturnType<typeof useRedis>;

const results = 'huey.results.shop';

async function storeOf(server: Server) {
  const connection = await openRedis(parseTarget(server.lab.target));
  onTestFinished(() => connection.close());
  return connection.store;
}

export function testLocksInFields(server: Server) {
  test('the results beside a Huey lock are no lock, and outlive it', async () => {
    const store = await storeOf(server);
    await server.raw.hset(results, 'task-1', 'ok');
    expect(await store.read(`0:${results}`)).toEqual([]);

    await server.raw.hsetnx(results, 'shop.lock.bonus', 'token');
    const entries = await store.read(`0:${results}`);
    expect(entries).toEqual([
      { id: 'shop.lock.bonus', waiting: false, expiry: 'never', content: 'token' },
    ]);
    await store.end(`0:${results}`, entries, []);
    expect(await server.raw.hgetall(results)).toEqual({ 'task-1': 'ok' });
    expect(await server.raw.pttl(results)).toBe(-1);
  });

  test('a hash that is too large to read does not look free', async () => {
    const fields = Array.from({ length: 65 }, (_, index) => [`task-${index}`, 'ok']);
    await server.raw.hset(results, ...fields.flat(), 'shop.lock.bonus', 'token');
    expect(await (await storeOf(server)).read(`0:${results}`)).toHaveLength(1);
  });

  test('a hash with the field of another owner keeps its TTL', async () => {
    const store = await storeOf(server);
    await server.raw.multi().hset('readers', 'a', 1, 'b', 1).pexpire('readers', 60_000).exec();
    const entries = await store.read('0:readers');
    expect(entries.map(({ expiry }) => expiry)).toEqual(['server', 'server']);
    await store.end('0:readers', entries.slice(0, 1), []);
    expect(await server.raw.pttl('readers')).toBeGreaterThan(1000);
  });
}

/** Requires Redis 7.4 or Valkey 9. */
export function testFieldTtls(server: Server) {
  test('the TTL of a field is its lease, which changes without the rest of the hash', async () => {
    const store = await storeOf(server);
    await server.raw.hset('locks', 'invoice', 'a', 'payout', 'b');
    await server.raw.call('HPEXPIRE', 'locks', 60_000, 'FIELDS', 1, 'invoice');
    const read = async (field: string) =>
      (await store.read('0:locks')).filter(({ id }) => id === field);

    const invoice = await read('invoice');
    expect(invoice).toMatchObject([{ expiry: 'server' }]);
    expect(invoice[0]?.ttlMs).toBeLessThanOrEqual(60_000);
    await store.prolong?.('0:locks', invoice, 600_000);
    expect((await read('invoice'))[0]?.ttlMs).toBeGreaterThan(60_000);

    await store.end('0:locks', invoice, []);
    await until('the field to expire', async () => (await read('invoice')).length === 0);
    expect(await read('payout')).toEqual([
      { id: 'payout', waiting: false, expiry: 'never', content: 'b' },
    ]);
  });
}
