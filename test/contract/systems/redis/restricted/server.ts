/** A Redis server that is emptied before each test, and restricted ways to reach it. */
import { connect } from 'node:net';
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, onTestFinished } from 'vitest';
import { respFraming } from '../../../../../src/systems/redis/framing.ts';
import { redisPort } from '../../../../helpers/redis.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { listen } from '../../../../helpers/tcp.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { open } from '../../../on-call/release/outcomes/operator.ts';
import { rawRedis } from '../redis-seeder.ts';

export const transactionsOnly =
  '+@read +@transaction +@pubsub +@hash +@list +@set +@sortedset +info +role +time +del +set +incr +incrby +pexpire +xadd';

export function useRedis(options: Readonly<Record<string, string>> = {}) {
  const lab = useLab({ system: 'redis', options });
  let raw: Redis;
  beforeAll(() => {
    raw = rawRedis(lab.target);
  });
  beforeEach(async () => {
    await raw.flushall();
  });
  afterAll(() => {
    raw.disconnect();
  });
  return {
    lab,
    get raw() {
      return raw;
    },
    /** The URL of an account with these ACL rules. */
    async account(rules: string): Promise<string> {
      await raw.call('ACL', 'SETUSER', 'op', 'reset', 'on', '>pw', '~*', '&*', ...rules.split(' '));
      return lab.target.replace('//', '//op:pw@');
    },
    /** The URL of a proxy. For each request, `intercept` can return an error message or `disconnect`. */
    async proxy(
      intercept: (words: string[]) => Promise<string | undefined> | string | undefined,
    ): Promise<string> {
      const server = await listen((client) => {
        const upstream = connect(redisPort(lab), '127.0.0.1').setNoDelay();
        upstream.on('error', () => client.destroy()).pipe(client.setNoDelay());
        const splitter = respFraming.splitter();
        let previous = Promise.resolve();
        const forward = async (frame: Buffer): Promise<void> => {
          const action = await intercept(
            frame
              .toString()
              .split('\r\n')
              .filter((_, at) => at > 0 && at % 2 === 0),
          );
          if (action === 'disconnect') client.destroy();
          // The server returns the error, which keeps the replies in order.
          else
            upstream.write(
              action === undefined ? frame : `EVAL "return redis.error_reply('${action}')" 0\r\n`,
            );
        };
        client.on('close', () => upstream.destroy());
        client.on('data', (bytes: Buffer) => {
          for (const frame of splitter.push(bytes)) previous = previous.then(() => forward(frame));
        });
      });
      onTestFinished(() => server.stop());
      return `redis://127.0.0.1:${server.port}`;
    },
  };
}

export async function lockNames(url: string): Promise<string[]> {
  const locks = await collect((await open(url)).list(everyLock, forever).locks);
  return locks.map(({ ref }) => ref.name).sort();
}
