/** For every library fixture, a transaction has the same effects as the script. */
import type { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { valueOf } from '../../../../../src/base/domain/known.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { forever } from '../../../locks/backend/subject.ts';
import {
  readFixtures,
  type Fixture,
  resolveTime,
  resolveWord,
} from '../../../locks/conventions/fixture.ts';
import { holdOwner, open } from '../../../on-call/release/outcomes/operator.ts';
import { transactionsOnly, type useRedis } from './server.ts';

async function contents(raw: Redis): Promise<unknown> {
  const read = async (key: string): Promise<unknown> => {
    const type = await raw.type(key);
    if (type === 'hash') return { ...(await raw.hgetall(key)), grantedAt: undefined };
    if (type === 'set') return (await raw.smembers(key)).sort();
    return type === 'stream' ? raw.xlen(key) : raw.dumpBuffer(key);
  };
  const keys = (await raw.keys('*')).sort();
  return Promise.all(keys.map(async (key) => [key, await read(key), (await raw.pttl(key)) > 0]));
}

async function releaseFirstHolder(backend: Backend, fixture: Fixture<string[]>, hold: boolean) {
  const ref = { name: parseText(fixture.expect.name), convention: fixture.recognised.convention };
  const whole = await backend.inspect(ref, forever);
  const holder = whole && valueOf(whole.holders)?.[0]?.owner;
  const seen = holder === undefined ? whole : await backend.inspect({ ...ref, holder }, forever);
  if (seen === undefined) throw new Error(`${ref.name} was not found`);
  const how = { timeoutMs: 5_000, ...(hold ? { hold: { owner: holdOwner, ttlMs: 60_000 } } : {}) };
  return backend.release(seen, how, forever);
}

export function testTransactionsMatchScripts(server: ReturnType<typeof useRedis>): void {
  test.each([false, true])(
    'a transaction matches the script on every fixture (hold: %s)',
    async (hold) => {
      const { raw } = server;
      const subscriber = raw.duplicate();
      onTestFinished(() => {
        subscriber.disconnect();
      });
      const messages: string[] = [];
      subscriber.on('pmessage', (_, channel, message) => messages.push(`${channel} ${message}`));
      await subscriber.psubscribe('*');
      const effects = async (backend: Backend, fixture: Fixture<string[]>) => {
        await raw.flushall();
        for (const [command = '', ...args] of fixture.setup)
          await raw.call(command, ...args.map(resolveWord));
        const result = await releaseFirstHolder(backend, fixture, hold);
        const keys = await contents(raw);
        await subscriber.ping();
        // Each setup starts a new lease, so the saved deadlines differ.
        const saved = JSON.stringify(result.outcome === 'released' ? (result.undo ?? {}) : {});
        const undo = saved.replace(/(?<="expiresAtMs":)\d+/, '0');
        return { result: { ...result, undo }, keys, messages: messages.splice(0) };
      };
      const script = await open(server.lab.target);
      const transaction = await open(await server.account(transactionsOnly));
      let released = 0;
      for (const [name, stored] of readFixtures('redis', z.array(z.string()))) {
        const fixture = { ...stored, setup: stored.setup.map((words) => words.map(resolveTime)) };
        const expected = await effects(script, fixture);
        expect(await effects(transaction, fixture), name).toEqual(expected);
        if (expected.result.outcome === 'released') released += 1;
      }
      expect(released).toBeGreaterThan(10);
    },
  );
}
