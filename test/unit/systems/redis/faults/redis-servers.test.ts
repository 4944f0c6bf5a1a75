import { expect, test } from 'vitest';
import {
  untilAcknowledged,
  type DataServer,
} from '../../../../../src/systems/redis/faults/redis-servers.ts';

// Each request takes one step. A write before `onlineAt` is in the snapshot, and a later one waits for `streamsAt`.
test.concurrent.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'a replica that is online at step %i is awaited until it gets new writes',
  async (onlineAt) => {
    const streamsAt = onlineAt + 8;
    let [step, writtenAt] = [0, 0];
    const answer = (command: string): unknown => {
      step += 1;
      const isOnline = step >= onlineAt;
      if (command === 'EVAL') writtenAt = step;
      if (command === 'WAIT') return Number(step >= (writtenAt < onlineAt ? onlineAt : streamsAt));
      if (command !== 'INFO') return 0;
      const link = isOnline ? 'state=online,offset=100' : 'state=wait_bgsave,offset=0';
      return `role:master\r\nslave0:ip=127.0.0.1,port=1,${link},lag=0\r\nmaster_repl_offset:100\r\n`;
    };
    const connection = {
      send: (command: string) => Promise.resolve({ outcome: 'ok', value: answer(command) }),
      pin: () => Promise.resolve(connection),
    };
    await untilAcknowledged(
      { connection } as unknown as DataServer,
      1,
      new AbortController().signal,
    );
    expect(step).toBeGreaterThanOrEqual(streamsAt);
  },
);
