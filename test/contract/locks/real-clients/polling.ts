/** Confirms that a Redis client is waiting when the server has no record of waiters. */
import type { Redis } from 'ioredis';
import { until } from '../../../helpers/until.ts';
import { clientDeadlineMs } from './client-program.ts';

/** Waits for several new calls of `command`. Only the waiting client may send it. */
export async function untilPolls(raw: Redis, command: string): Promise<void> {
  await raw.config('RESETSTAT');
  const calls = new RegExp(`cmdstat_${command}:calls=(\\d+)`);
  await until(
    `a client polls by ${command}`,
    async () => {
      return Number(calls.exec(await raw.info('commandstats'))?.[1]) > 3;
    },
    clientDeadlineMs,
  );
}
