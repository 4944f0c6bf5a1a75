import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Backend, LockQuery } from '../../../../src/locks/backend.ts';
import { follow } from '../../../../src/on-call/watch/follow.ts';
import { Interrupted } from '../../../../src/base/domain/errors.ts';

test('an unexpected error in a background listing reaches the caller', async () => {
  const [failure, everyMs] = [new TypeError('unexpected'), 1];
  let listings = 0;
  async function* locks() {
    listings += 1;
    yield* [];
    if (listings === 1) return;
    await sleep(everyMs * 50);
    throw failure;
  }
  const backend = {
    list: () => ({ locks: locks(), tally: { holes: [] } }),
    follow: () => ({ maxPerSecond: 1, listen: () => Promise.resolve('nothing') }),
  } as unknown as Backend;
  const polls = follow(
    backend,
    { query: {} as LockQuery, everyMs, limit: 1 },
    AbortSignal.timeout(10_000),
  );
  await polls.next();
  await expect(polls.next()).rejects.toBe(failure);
});

test('a poll that ends after the stop is not reported', async () => {
  const stop = new AbortController();
  function* locks() {
    stop.abort();
    yield* [];
  }
  const backend = {
    list: () => ({ locks: locks(), tally: { holes: [] } }),
    follow: () => ({ maxPerSecond: 1, listen: () => Promise.resolve('nothing') }),
  } as unknown as Backend;
  const polls = follow(backend, { query: {} as LockQuery, everyMs: 1, limit: 1 }, stop.signal);
  await expect(polls.next()).rejects.toBeInstanceOf(Interrupted);
});
