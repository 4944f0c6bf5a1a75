import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { watchAccesses } from '../../../../../src/systems/redis/backend/waiters/accesses.ts';
import type { Command, Sender } from '../../../../../src/systems/redis/client/connection.ts';

const key = parseText('lock:import');
const watchMs = 3000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function watch(idleSeconds: number, pttlMs: () => number) {
  const sender: Pick<Sender, 'sendAll'> = {
    sendAll: (commands: readonly Command[]) =>
      Promise.resolve(commands.map(([name]) => (name === 'PTTL' ? pttlMs() : idleSeconds))),
  };
  const watched = watchAccesses(sender as Sender, [key], watchMs, new AbortController().signal);
  await vi.runAllTimersAsync();
  return (await watched).get(key);
}

// A key that was accessed a moment ago has been idle for 1 s if the server's clock has ticked since.
test.each([0, 1])('every poll counts an extension, at an idle time of %i s', async (idle) => {
  expect(await watch(idle, () => 600_000)).toMatchObject({ extensions: 4, isAccessed: undefined });
});

test.each([0, 1])('an access is no extension, at an idle time of %i s', async (idle) => {
  const deadlineMs = performance.now() + 600_000;
  expect(await watch(idle, () => deadlineMs - performance.now())).toMatchObject({
    extensions: 0,
    isAccessed: true,
  });
});

test('a round trip of 700 ms does not use up the period', async () => {
  const deadlineMs = performance.now() + 600_000;
  const sender: Pick<Sender, 'sendAll'> = {
    async sendAll(commands: readonly Command[]) {
      const pttlMs = deadlineMs - performance.now() - 350;
      if (commands.length > 0) await new Promise((resolve) => setTimeout(resolve, 700));
      return commands.map(([name]) => (name === 'PTTL' ? pttlMs : 1));
    },
  };
  const watched = watchAccesses(sender as Sender, [key], watchMs, new AbortController().signal);
  await vi.runAllTimersAsync();
  expect((await watched).get(key)?.isAccessed).toBe(true);
});
