/** Sorted sets of tokens, values with a payload, and locks under another key or database. */
import { createHash } from 'node:crypto';
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { unwrapString } from '../../../../src/locks/conventions/serialized-string.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { useLab } from '../../../helpers/servers.ts';
import { openTarget, rawRedis } from '../../systems/redis/redis-seeder.ts';
import { collect, everyLock, forever } from '../backend/subject.ts';

const uuid = 'b944d87b-51b7-4710-9ed1-7a24c4298609';
const otherUuid = '8491ef29-2467-47da-8032-b0a0fcab4955';
const token = (seed: number): string => createHash('sha256').update(String(seed)).digest('base64');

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

/** Adds members with a score relative to now. The key expires in a minute. */
async function add(key: string, offsetMs: number, ...tokens: string[]): Promise<void> {
  const nowMs = Date.now();
  await raw.zadd(key, ...tokens.flatMap((member) => [nowMs + offsetMs, member]));
  await raw.pexpireat(key, nowMs + 60_000);
}

async function inspect(name: string, holder?: string): Promise<LockDetail> {
  const ref = {
    name: parseText(name),
    ...(holder === undefined ? {} : { holder: parseText(holder) }),
  };
  const lock = await backend.inspect(ref, forever);
  if (lock === undefined) throw new Error(`${name} does not exist`);
  return lock;
}

const list = () => collect(backend.list(everyLock, forever).locks);
const release = (lock: LockDetail) => backend.release(lock, { timeoutMs: 5_000 }, forever);
const members = (key: string) => raw.zrange(key, '0', '-1');

test.each(['A', 'z'])(
  'a Symfony writer with token %s… is released with its marker',
  async (first) => {
    const owner = first + token(1).slice(1);
    await add('invite-sender', 60_000, owner, '__write__');
    expect(await list()).toMatchObject([
      { mode: 'exclusive', holders: { value: [{ owner }] }, recognition: { confidence: 'high' } },
    ]);
    await release(await inspect('invite-sender'));
    expect(await raw.dbsize()).toBe(0);
  },
);

test('the next Symfony writer keeps its marker', async () => {
  await add('pdf', 60_000, token(1), '__write__');
  const seen = await inspect('pdf');
  await raw.del('pdf');
  await add('pdf', 60_000, token(2), '__write__');
  expect((await release(seen)).outcome).not.toBe('released');
  expect(await members('pdf')).toHaveLength(2);
});

test('one of many Symfony readers is released, and an expired reader is not a holder', async () => {
  await add('catalog', -1_000, token(-1));
  await add('catalog', 60_000, ...Array.from({ length: 150 }, (_, seed) => token(seed)));
  const [row] = await list();
  expect(row).toHaveProperty('holders.value.length', 150);
  expect((await release(await inspect('catalog'))).outcome).toBe('refused');
  await release(await inspect('catalog', token(7)));
  expect(await raw.zscore('catalog', token(7))).toBeNull();
  expect(await raw.zcard('catalog')).toBe(150);
});

test('a Symfony semaphore holder is removed from both sets', async () => {
  await raw.zadd('{jobs}:time', Math.floor(Date.now() / 1000) + 60, token(1));
  await raw.zadd('{jobs}:weight', 2, token(1));
  await release(await inspect('{jobs}:time'));
  expect(await raw.dbsize()).toBe(0);
});

test.each([
  ['semaphore:gpus', [`${uuid}_0`, `${uuid}_1`]],
  ['import-lock', [uuid]],
])('members of %s with past scores still hold', async (key, permits) => {
  await add(key, -8_000, ...permits, otherUuid);
  expect(await list()).toMatchObject([
    { state: 'held', holders: { value: [{ owner: otherUuid }, { owner: uuid }] } },
  ]);
  const lock = await inspect(key, uuid);
  expect(lock.leftovers).toBeUndefined();
  await release(lock);
  expect(await members(key)).toEqual([otherUuid]);
});

test('ordinary sorted sets and documents are not listed', async () => {
  await raw.zadd('scores', 10, 'a', 20, 'b');
  await raw.zadd('lock:history', Date.now(), uuid);
  await add('throttle:7', 0, uuid, otherUuid);
  await add('seen', 0, token(1), token(2));
  await add('jobs:delayed', 60_000, uuid);
  await add('user:7:sessions', 60_000, token(1), token(2));
  await raw.set('login:7', JSON.stringify({ token: uuid }), 'EX', 60);
  expect(await list()).toEqual([]);
});

test.each([
  [`{"token":"${uuid}","host":"web-1"}`, 'medium', []],
  [`${uuid}|{"job":7}`, 'medium', []],
  [`{"orderId":"${uuid}"}`, 'low', ['weak-owner']],
  ['{"owner":"web-1"}', 'low', ['weak-owner']],
])('the value %s has %s confidence', async (value, confidence, notes) => {
  await raw.set('report-lock', value, 'EX', 60);
  const lock = await inspect('report-lock');
  expect(lock.recognition.confidence).toBe(confidence);
  expect(lock.notes.map(({ code }) => code)).toEqual(notes);
});

test('a document with a token and no TTL may be data, unless a pattern declares it', async () => {
  const key = 'price_lock:order:991';
  await raw.set(key, JSON.stringify({ token: uuid, price: 1999 }));
  expect((await inspect(key)).recognition.confidence).toBe('low');
  const run = (...args: string[]) => fencepost([...args, '--target', lab.target]);
  expect((await run('ls', '--stuck', '--observe', 'off')).stdout).not.toContain(
    'fencepost release',
  );
  const objects = async (...args: string[]) =>
    (await run('release', key, ...args)).stdout.includes('format-recognised');
  expect([await objects(), await objects('--pattern', 'price_lock:*')]).toEqual([true, false]);
});

test('a number is a lock value only if it is the expiry time of its key', async () => {
  const endMs = Date.now() + 60_000;
  await raw.set('lock.a', endMs, 'PXAT', endMs);
  await raw.set('lock.b', 5, 'PXAT', endMs);
  expect((await inspect('lock.a')).recognition.confidence).toBe('medium');
  expect((await inspect('lock.b')).recognition.confidence).toBe('low');
});

test.each([
  ['Java', '\xac\xed\x00\x05t\x00\rlock:order:42'],
  ['JSON', '"lock:order:42"'],
  ['PHP', 's:13:"lock:order:42";'],
  ['MessagePack', '\xadlock:order:42'],
])('the hint for a %s key is a name that can be released', async (_, key) => {
  await raw.set(Buffer.from(key, 'latin1'), uuid);
  const hint = await backend.locate?.(parseText('lock:order:42'), forever);
  const name = /'(.*)'/.exec(hint ?? '')?.[1] ?? '';
  expect(unwrapString(parseText(name))).toBe('lock:order:42');
  expect(await list()).toMatchObject([{ ref: { name } }]);
  await release(await inspect(name));
  expect(await raw.dbsize()).toBe(0);
});

test.each(['show', 'release'])('%s names the database that has the lock', async (command) => {
  await raw.pipeline().select(2).set('a', 1).select(3).set('lock:report', uuid).select(0).exec();
  const { code, stderr } = await fencepost([command, 'lock:report', '--target', lab.target]);
  expect(code).toBe(6);
  expect(stderr.match(/--target \S+/g)).toEqual([`--target ${lab.target}/3`]);
});
