/** How often the tracker reads the lock service. The clock stands still unless a test advances it. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import type { LockScope } from '../../../src/app-test/lock/grant.ts';
import { LockTracker } from '../../../src/app-test/lock/tracker.ts';
import type { LockEntry } from '../../../src/chaos/services/services.ts';
import { RedisCodec } from '../../../src/systems/redis/app/wire.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

const isLock = (record: string) => record === '0:lock';
const identified: LockScope = { records: [], includes: isLock, isLock };
const firstRun: LockScope = {
  records: [],
  includes: () => true,
  isLock: (_, expires) => expires,
  undeclared: true,
  provisional: true,
};

/** A holds the lock, and the calls are counted from then on. */
async function holding(scope: LockScope, lock: Partial<LockEntry> = {}, live = false) {
  const keys = new Map<string, LockEntry>();
  const calls = { read: 0, find: 0 };
  const tracker = new LockTracker(
    {
      nameOf: (record) => record,
      find: () => Promise.resolve(calls.find++).then(() => [...keys.keys()]),
      read: (record) => Promise.resolve(calls.read++).then(() => [keys.get(record) ?? []].flat()),
      isOwn: (record) => Promise.resolve(record === '0:session'),
      end: () => Promise.resolve(),
    },
    scope,
    live,
  );
  const trace = new Trace();
  const send = async (line: string, effect: () => unknown = () => undefined) => {
    const [frame] = new RedisCodec().fromClient(Buffer.from(`${line}\r\n`));
    if (frame?.request === undefined) throw new Error('no request');
    const exchange = trace.add('A', 'lock', frame.request, true);
    await tracker.observe(exchange, () => Promise.resolve(void effect()));
    return exchange;
  };
  const create = (key: string, more: Partial<LockEntry> = {}) =>
    keys.set(`0:${key}`, { id: 'x', waiting: false, expiry: 'never', ...more });
  await send('SET lock x NX', () => create('lock', { expiry: 'server', ttlMs: 60_000, ...lock }));
  calls.read = 0;
  return { keys, calls, tracker, send, create };
}

it('does not read the lock around requests for other keys', async () => {
  const { calls, send } = await holding(identified);
  for (const line of ['SET item x', 'GET item', 'DEL a b', `RPUSH list${' x'.repeat(100)}`])
    await send(line);
  expect(calls.read).toBe(0);
});

it.each(['DEL lock', 'FLUSHDB', 'EVAL script 1 item', `DEL${' item'.repeat(100)} lock`])(
  'sees that %.20s released the lock',
  async (line) => {
    const { keys, send } = await holding(identified);
    expect((await send(line, () => keys.delete('0:lock'))).lockEffect).toBe('release');
  },
);

it.each<[string, Partial<LockEntry>, number]>([
  ['the last read is old', {}, 20],
  ['the lease is about to end', { ttlMs: 30 }, 0],
  ['the lock has a session', { sessionId: 1n }, 0],
])('notices a lost lock at any request if %s', async (_, lock, elapsedMs) => {
  const { keys, tracker, send } = await holding(identified, lock);
  expect(tracker.heldBy('A')).toHaveLength(1);
  keys.delete('0:lock');
  vi.advanceTimersByTime(elapsedMs);
  await send('SET item x');
  expect(tracker.heldBy('A')).toEqual([]);
  expect(tracker.grants).toMatchObject([{ releasedBy: undefined }]);
});

it('follows only the first keys of a batch in the first run, and still sees the release', async () => {
  const { keys, calls, tracker, send, create } = await holding(firstRun);
  for (let item = 0; item < 500; item += 1)
    await send(`SET item:${item} x`, () => create(`item:${item}`));
  expect([tracker.grants.length, calls.read]).toEqual([1 + 32, 32 * 4]);
  expect((await send('DEL lock', () => keys.delete('0:lock'))).lockEffect).toBe('release');
});

it('stops searching for the keys of a script that writes a batch', async () => {
  const { calls, send, create } = await holding(firstRun);
  for (let item = 0; item < 100; item += 1)
    await send(`EVAL script 1 item:${item}`, () => create(`item:${item}`));
  expect(calls.find).toBe(32 * 2);
});

it('follows every key of a request that takes and releases locks', async () => {
  const { keys, tracker, send, create } = await holding(firstRun);
  for (let item = 0; item < 100; item += 1) {
    await send(`SETNX job:${item} x`, () => create(`job:${item}`));
    await send(`DEL job:${item}`, () => keys.delete(`0:job:${item}`));
  }
  expect(tracker.grants.filter(({ releasedBy }) => releasedBy)).toHaveLength(100);
});

it("refuses another client's lock on a live server, also late in a batch", async () => {
  const { send, create } = await holding(firstRun, {}, true);
  for (let item = 0; item < 50; item += 1)
    await send(`SET item:${item} x`, () => create(`item:${item}`));
  create('item:50', { expiry: 'server', ttlMs: 60_000 });
  await expect(send('SET item:50 x')).rejects.toMatchObject({ code: 'lock-in-use' });
});

it('does not take a key that an earlier step of the test created for the lock of another client', async () => {
  const { send, create } = await holding(firstRun, {}, true);
  for (const key of ['session', 'theirs']) create(key, { expiry: 'server', ttlMs: 60_000 });
  await expect(send('GET session')).resolves.toBeDefined();
  await expect(send('GET theirs')).rejects.toMatchObject({ code: 'lock-in-use' });
});
