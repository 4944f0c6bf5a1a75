/**
 * Seeds Redis with the records that real libraries write, then checks each fixture's expectations
 * through the adapter's inspect and list.
 */
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { Backend } from '../../../../src/locks/backend.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import type { LockDetail, LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../backend/subject.ts';
import { formatGuard } from '../../on-call/release/dialogue-plan.ts';
import { openTarget, rawRedis } from '../../systems/redis/redis-seeder.ts';
import { readFixtures, type Fixture, resolveWord } from './fixture.ts';

const fixtures = readFixtures('redis', z.array(z.string()).min(1));
type RedisFixture = Fixture<string[]>;

const lab = useLab({ system: 'redis' });
let raw: Redis;
let backend: Backend;

beforeAll(async () => {
  raw = rawRedis(lab.target);
  backend = await openTarget(lab.target);
});
beforeEach(async () => {
  await raw.flushall();
});
afterAll(async () => {
  await backend.close();
  await raw.quit();
});

async function seed(fixture: RedisFixture): Promise<void> {
  for (const [command = '', ...args] of fixture.setup)
    await raw.call(command, ...args.map(resolveWord));
}

function owners(lock: LockSnapshot): readonly string[] {
  return (valueOf(lock.holders) ?? []).map((holder) => holder.owner);
}

function check(lock: LockSnapshot, { expect: wanted }: RedisFixture): void {
  expect(lock.ref.name).toBe(wanted.name);
  expect(lock.mode).toBe(wanted.mode);
  expect(new Set(owners(lock))).toEqual(
    new Set(wanted.owner === null ? [] : [wanted.owner].flat()),
  );
  if (wanted.holds !== null && wanted.holds > 0) {
    expect(valueOf(lock.holders)?.every((one) => one.holds === wanted.holds)).toBe(true);
  }
  if (wanted.holds === 0) expect(lock.state).toBe('free');
  checkLease(lock, wanted);
  expect(lock.fence).toMatchObject(
    wanted.fence === null ? { kind: 'none' } : { kind: 'token', token: BigInt(wanted.fence) },
  );
  const { waiters } = lock;
  const queued = waiters.kind === 'exact' ? waiters.list.map((one) => String(one.owner)) : [];
  expect(queued).toEqual(wanted.waiters);
  if (waiters.kind === 'count') expect(waiters.count).toBe(0);
}

/** A null fixture TTL means that the lock has no expiry, or that only its members do. */
function checkLease({ lease }: LockSnapshot, wanted: RedisFixture['expect']): void {
  if (wanted.ttl_ms === null) return;
  expect(lease).toMatchObject({ kind: 'ttl' });
  const leftMs = lease.kind === 'ttl' ? lease.ttlMs : NaN;
  expect(leftMs).toBeLessThanOrEqual(wanted.ttl_ms);
  expect(leftMs).toBeGreaterThan(wanted.ttl_ms - 5_000);
}

describe.each(fixtures)('%s', (_, fixture) => {
  const { convention, candidates, told, also_listed: alsoListed } = fixture.recognised;
  const { name } = fixture.expect;

  async function look(): Promise<LockDetail | undefined> {
    return backend.inspect({ name: parseText(name), ...(told ? { convention } : {}) }, forever);
  }

  test("is decoded by its library's convention, and all candidates are reported", async () => {
    await seed(fixture);
    const lock = await look();
    if (lock === undefined) throw new Error(`${name} is not there`);
    check(lock, fixture);
    expect(lock.recognition).toMatchObject({ convention, candidates, forced: told });
  });

  test('is listed as one row, without its auxiliary keys', async () => {
    await seed(fixture);
    const rows = await collect(backend.list({ ...everyLock, all: true }, forever).locks);
    const listed = rows.filter(
      ({ ref, recognition }) =>
        String(ref.name) === name && (told || recognition.convention === convention),
    );
    expect(listed).toHaveLength(fixture.expect.holds === 0 ? 0 : 1);
    if (told) return;
    for (const row of listed) check(row, fixture);
    const others = rows.filter((row) => !listed.includes(row)).map((row) => String(row.ref.name));
    expect(others).toEqual(alsoListed);
  });
});

async function inspect(name: string): Promise<LockDetail> {
  const lock = await backend.inspect({ name: parseText(name) }, forever);
  if (lock === undefined) throw new Error(`${name} is not there`);
  return lock;
}

test.each([
  ['redisson', 'HSET profile:7 email a@example.com', 'refused'],
  ['redisson-read-write', 'HSET profile:7 mode dark a:1 1', 'refused'],
  ['sidekiq-unique-jobs', 'HSET profile:7 email a@example.com', 'refused'],
  ['huey', 'HSET huey.results.app app.lock.report 1', 'refused'],
  ['redfour', 'HSET profile:7 index 3 name alice', 'refused'],
  ['token-set', 'ZADD scores 7 alice', 'refused'],
  ['redsync', 'SET profile:7 {"name":"alice"}', 'refused'],
  ['shedlock-redis', 'SET job worker-3', 'refused'],
  ['redisson-latch', 'SET profile:7 alice', 'refused'],
  ['redisson-latch', 'SET ready 2', 'ok'],
  ['redis-py', 'SET job worker-3', 'ok'],
  ['verrou', 'SET job xkqzpmrtvw3', 'ok'],
  ['plain', 'SET job alice', 'ok'],
])('--convention %s after %s is %s', async (convention, command, state) => {
  const [verb = '', key = '', ...args] = command.split(' ');
  await raw.call(verb, key, ...args);
  expect(await formatGuard(backend, key, convention)).toBe(`hard ${state}`);
});

describe.each([3, 3000])('Huey locks in a hash with %i results', (count) => {
  const hash = 'huey.results.myapp';
  const names = ['my-app.lock.mail', 'my-app.lock.report'] as const;
  const listed = async (pattern?: string): Promise<string[]> => {
    const query = { ...everyLock, pattern: pattern === undefined ? undefined : parseText(pattern) };
    const rows = await collect(backend.list(query, forever).locks);
    return rows.map(({ ref }) => ref.name).sort();
  };
  beforeEach(async () => {
    const results = Array.from({ length: count }, (_, at) => [`task-${at}`, 'private result']);
    await raw.hset(hash, ...results.flat(), ...names.flatMap((name) => [name, '1']));
  });

  test('are listed and followed by their own names', async () => {
    expect(await listed()).toEqual(names);
    expect(await listed('*.report')).toEqual([names[1]]);
    if (typeof backend.follow !== 'function') throw new Error('Redis can follow locks');
    const again = await backend.follow(everyLock).reread([(await inspect(names[0])).ref], forever);
    expect(again).toMatchObject([{ ref: { name: names[0] }, state: 'no-ttl' }]);
  });

  test('a release removes one field, and reads no result', async () => {
    const seen = await inspect(names[1]);
    expect(JSON.stringify(seen)).not.toContain('private result');
    expect(await backend.release(seen, { timeoutMs: 5_000 }, forever)).toMatchObject({
      outcome: 'released',
    });
    expect(await raw.hlen(hash)).toBe(count + 1);
    expect(await listed()).toEqual([names[0]]);
    expect(await backend.release(seen, { timeoutMs: 5_000 }, forever)).toMatchObject({
      outcome: 'already-gone',
    });
  });

  test('the hash itself is not a lock, and names its locks', async () => {
    const { identity, notes } = await inspect(hash);
    expect(identity).toBeUndefined();
    expect(notes).toMatchObject([{ text: expect.stringContaining(names[1]) as unknown }]);
  });
});

test('a record with a lock name in an unknown format is named by the listing', async () => {
  await raw.rpush('lock:import', 'worker-3');
  const { locks, tally } = backend.list(everyLock, forever);
  expect(await collect(locks)).toEqual([]);
  expect(tally.perhaps).toEqual({ count: 1, names: ['lock:import'] });
});
