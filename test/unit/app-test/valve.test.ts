import { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { InstanceValve } from '../../../src/app-test/instance/valve.ts';
import { pointOf } from '../../../src/app-test/traffic/trace.ts';
import { LockTracker } from '../../../src/app-test/lock/tracker.ts';

function openValve() {
  const store = {
    nameOf: String,
    find: () => Promise.resolve([]),
    read: () => Promise.resolve([]),
    end: () => Promise.resolve(),
  };
  const tracker = new LockTracker(
    store,
    { records: [], includes: () => true, isLock: () => true },
    false,
  );
  return new InstanceValve('A', tracker, { channel: 'lock' }).on('failed', () =>
    expect.unreachable(),
  );
}

it('counts a lost request as delivered once the client has retried it', async () => {
  const valve = openValve();
  const send = async (text: string, answered: boolean) => {
    const complete = await valve.forChannel('db').admit({ text, effect: 'write' });
    await complete?.(answered ? { text: 'ok', status: 'accepted' } : undefined);
  };
  await send('UPDATE', true);
  await send('UPDATE', false);
  const [, exchange = expect.unreachable()] = valve.trace.exchanges;
  valve.hold = { exchange, point: pointOf(exchange), at: 'request', fromMs: 0 };
  await send('ROLLBACK', true);
  expect(valve.delivered).toBe(false);
  await send('UPDATE', true);
  expect(valve.delivered).toBe(true);
});

it.each([
  [undefined, true],
  [0, false],
])(
  'decides on an unanswered blocking read by its connection (closed at %s)',
  async (closedMs, delivered) => {
    const valve = openValve();
    await valve.forChannel('cache').admit({ text: 'BLPOP jobs', effect: 'write', blocking: true });
    const [exchange = expect.unreachable()] = valve.trace.exchanges;
    valve.hold = {
      exchange,
      point: pointOf(exchange),
      at: 'request',
      fromMs: 0,
      ...(closedMs === 0 && { closedMs }),
    };
    expect(valve.delivered).toBe(delivered);
  },
);

it.each([
  ['GET job', true],
  [undefined, false],
])('knows whether a parked request holds up the work after %s', async (before, expected) => {
  const valve = openValve();
  valve.on('arrived', (exchange) => {
    if (exchange.request.text === 'SET lock') valve.park(exchange);
  });
  const admit = (text: string) =>
    valve.forChannel('cache').admit({ text, effect: 'write' }, { connection: {} as Socket });
  if (before) await (await admit(before))?.({ text: 'ok', status: 'accepted' });
  await admit('SET lock');
  const { request } = valve.trace.exchanges.at(-1) ?? expect.unreachable();
  expect(valve.parkedRequests.holdsUp([])).toBe(false);
  valve.forChannel('cache').queueBehind?.(request)?.({ text: 'HSET job', effect: 'write' });
  expect(valve.parkedRequests.holdsUp([])).toBe(expected);
});

it.each([
  ['another request', {}, 1],
  ['a blocking read', { blocking: true }, 0],
])('batches the reply to one of two tasks if %s follows it: %j', async (_, next, corked) => {
  const [valve, connection] = [openValve(), new Socket()];
  const cache = valve.forChannel('cache');
  const reply = { text: 'ok', status: 'accepted' } as const;
  valve.actAs('B');
  const first = await cache.admit({ text: 'GET a', effect: 'read' }, { connection });
  await first?.(reply);
  const second = await cache.admit({ text: 'GET b', effect: 'read', ...next }, { connection });
  await setImmediate();
  expect(connection.writableCorked).toBe(corked);
  await second?.(reply);
  await setImmediate();
  expect(connection.writableCorked).toBe(0);
});

it('returns a batch of replies when the next request is held', async () => {
  const [valve, connection] = [openValve(), new Socket()];
  const cache = valve.forChannel('cache');
  valve.actAs('B');
  const first = await cache.admit({ text: 'GET a', effect: 'read' }, { connection });
  valve.suspend('all');
  await first?.({ text: 'ok', status: 'accepted' });
  const second = cache.admit({ text: 'SET a', effect: 'write' }, { connection });
  expect(connection.writableCorked).toBe(1);
  await setImmediate();
  expect(connection.writableCorked).toBe(0);
  valve.close();
  await second;
});
