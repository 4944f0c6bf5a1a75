/** Acquires, renews and steals Redlock locks on all servers with raw clients. */
import type { Redis } from 'ioredis';
import type { SeededGrant, Seeder } from '../../../locks/backend/subject.ts';
import { plainSeeder } from '../redis-seeder.ts';

/** Runs each plain seeder operation on all `servers`. A grant exists while a majority has it. */
export function redlockSeeder(servers: readonly Redis[]): Seeder {
  const seeders = servers.map((server) => plainSeeder(server));
  const [first] = seeders;
  if (first === undefined) throw new Error('no servers');
  const onEach = async <T>(act: (one: Seeder) => Promise<T>): Promise<readonly T[]> =>
    Promise.all(seeders.map((one) => act(one)));
  const onEachTheSame = async (act: (one: Seeder) => Promise<SeededGrant>) => {
    const [grant] = await onEach(act);
    if (grant === undefined) throw new Error('no servers');
    return grant;
  };
  return {
    name: (word) => first.name(word),
    take: (...how) => onEachTheSame((one) => one.take(...how)),
    async renew(grant) {
      await onEach((one) => one.renew(grant));
    },
    steal: (...how) => onEachTheSame((one) => one.steal(...how)),
    async end(grant) {
      await onEach((one) => one.end(grant));
    },
    async isThere(grant) {
      const there = await onEach((one) => one.isThere(grant));
      return there.filter(Boolean).length > servers.length / 2;
    },
    async other(name) {
      await onEach((one) => one.other(name));
    },
    async close() {
      await onEach((one) => one.close());
    },
  };
}
