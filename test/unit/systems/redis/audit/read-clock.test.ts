import { expect, onTestFinished, test, vi } from 'vitest';
import { readClock } from '../../../../../src/systems/redis/audit/read-clock.ts';
import type { RedisConnection } from '../../../../../src/systems/redis/client/connection.ts';

test.each([0, 5000])(
  'measures a clock step of %i ms that only slow replies show',
  async (stepMs) => {
    let [nowMs, requests] = [0, 0];
    const now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => {
      now.mockRestore();
    });
    const connection = {
      session: () => Promise.resolve(),
      sendAll: () => {
        requests += 1;
        const isSlow = requests > 15;
        nowMs += isSlow ? 1000 : 0;
        const serverMs = nowMs + (isSlow ? stepMs : 0);
        return Promise.resolve([[Buffer.from(String(serverMs / 1000)), Buffer.from('0')]]);
      },
    } as unknown as RedisConnection;
    expect(await readClock(connection, new AbortController().signal)).toMatchObject({
      value: { stepMs },
    });
  },
);
