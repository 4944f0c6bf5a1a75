/**
 * Release race arena for Redlock: a plain string on each of several independent servers. The owner
 * on a majority of them holds the lock.
 */
import type { Redis } from 'ioredis';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { openTarget, rawRedis } from '../../../systems/redis/redis-seeder.ts';
import { keepTrying, type NaiveRelease, type ReleaseArena } from './arena.ts';
import { plainLayout } from './redis-arenas.ts';

/** Runs `act` on all servers concurrently and returns each result. */
type OnEach = <T>(act: (one: Redis) => Promise<T>) => Promise<readonly T[]>;

/** Opens the arena. `urls` must list the servers of the Redlock `target`. */
export async function openRedlockArena(
  target: string,
  urls: readonly string[],
): Promise<ReleaseArena> {
  const backend = await openTarget(target);
  const clients: Redis[] = [];
  const actor = (): OnEach => {
    const mine = urls.map(rawRedis);
    clients.push(...mine);
    return (act) => Promise.all(mine.map(act));
  };
  const [owners, takers, judge, operator] = [actor(), actor(), actor(), actor()];
  const isMajority = (count: number): boolean => count > urls.length / 2;
  const tryTake = async (on: OnEach, name: string, owner: string): Promise<boolean> => {
    const took = await on((one) => plainLayout.tryTake(one, name, owner));
    if (isMajority(took.filter(Boolean).length)) return true;
    // Redlock requires a failed attempt to release its copies immediately.
    await on((one) => plainLayout.release(one, name, owner));
    return false;
  };
  return {
    reusesName: () => true,
    backend,
    ref: (round) => ({ name: parseText(`race-lock:redlock:${round}`) }),
    async take({ name }, owner) {
      if (!(await tryTake(owners, name, owner))) throw new Error(`${name} is taken`);
    },
    async lose({ name }, owner, { ends }) {
      if (ends === 'release') await owners((one) => plainLayout.release(one, name, owner));
      else await owners((one) => one.eval(expireOwn, 1, name, owner));
    },
    takeNext: ({ name }, owner) => keepTrying(name, () => tryTake(takers, name, owner)),
    async readRecord({ name }) {
      const there = await judge((one) => one.get(name));
      const has = (owner: string | null): boolean =>
        isMajority(there.filter((one) => one === owner).length);
      const owner = there.find((one) => one !== null && has(one));
      return typeof owner === 'string' ? { owner, intact: true } : undefined;
    },
    naive: naiveReleases(operator),
    async close() {
      await backend.close();
      for (const one of clients) one.disconnect();
    },
  };
}

const expireOwn = `if ${plainLayout.isOwners} then return redis.call('PEXPIRE', KEYS[1], 1) end return 0`;

function naiveReleases(operator: OnEach): readonly NaiveRelease[] {
  return [
    {
      title: 'DEL by name on every server',
      async release({ ref }) {
        await operator((one) => one.del(ref.name));
      },
    },
  ];
}
