/** Redis locks for the outcome properties, written as their libraries write them. */
import fc from 'fast-check';
import type { Cluster, Redis } from 'ioredis';
import { expect, test } from 'vitest';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { clean, client, numbers, open, token } from './operator.ts';
import { checkReleases, type RawLock, type Subject } from './property.ts';

type Raw = Redis | Cluster;

interface Layout extends Omit<Subject, 'lock'> {
  readonly key?: (name: string) => string;
  readonly owner: (n: number) => string;
  readonly write: (raw: Raw, key: string, owner: string) => Promise<unknown>;
  readonly read: (raw: Raw, key: string) => Promise<readonly string[]>;
}

const future = 4_102_444_800_000;
const handle = (n: number): string => `web1_4711_${token(n)}`;
const sizes = [1, 2, 130];
const string: Pick<Layout, 'write' | 'read'> = {
  write: (raw, key, owner) => raw.set(key, owner),
  read: async (raw, key) => [await raw.get(key)].filter((value) => value !== null),
};
const hash: Pick<Layout, 'write' | 'read'> = {
  write: (raw, key, owner) => raw.hset(key, owner, 1),
  read: async (raw, key) => (await raw.hkeys(key)).filter((field) => field !== 'mode'),
};
const sorted: Pick<Layout, 'write' | 'read'> = {
  write: (raw, key, owner) => raw.zadd(key, future, owner),
  read: (raw, key) => raw.zrange(key, '0', '-1'),
};

const layouts: readonly Layout[] = [
  { convention: 'plain', forcedOnly: true, canHold: true, owner: (n) => `worker-${n}`, ...string },
  { convention: 'redisson', canHold: true, owner: client, ...hash },
  {
    convention: 'redisson-read-write',
    sizes,
    owner: client,
    ...hash,
    write: (raw, key, owner) => raw.hset(key, 'mode', 'read', owner, 1),
  },
  {
    convention: 'redisson-faster-multilock',
    sizes,
    owner: client,
    write(raw, key, owner) {
      const value = `v${owner.slice(37)}`;
      return raw.hset(key, {
        [value]: owner,
        [`${value}:${owner}:expire_time`]: future,
        [`${value}:${owner}:lock_count`]: 1,
      });
    },
    read: async (raw, key) => (await raw.hvals(key)).filter((value) => value.includes(':')),
  },
  {
    convention: 'redisson-permits',
    sizes,
    key: (name) => `{${name}}:timeout`,
    owner: token,
    ...sorted,
  },
  { convention: 'distributed-lock-semaphore', sizes, owner: handle, ...sorted },
  {
    convention: 'distributed-lock-read-write',
    sizes,
    key: (name) => `${name}.readers`,
    owner: handle,
    write: (raw, key, owner) => raw.sadd(key, owner),
    read: (raw, key) => raw.smembers(key),
  },
  {
    convention: 'fencepost-fenced',
    canHold: true,
    key: (name) => `fencepost:{${name}}:lock`,
    owner: token,
    write: (raw, key, owner) => raw.hset(key, { owner, fence: 7, grantedAt: 1, leaseMs: 600_000 }),
    read: async (raw, key) => [await raw.hget(key, 'owner')].filter((value) => value !== null),
  },
];

function rawLock(layout: Layout, servers: readonly Raw[], name: string): RawLock {
  const key = layout.key?.(name) ?? name;
  const each = <T>(run: (raw: Raw) => Promise<T>): Promise<T[]> => Promise.all(servers.map(run));
  return {
    name,
    owner: layout.owner,
    add: (owners) =>
      each(async (raw) => {
        await Promise.all(owners.map((n) => layout.write(raw, key, layout.owner(n))));
        await raw.pexpire(key, 600_000);
      }),
    removeAll: () => each((raw) => raw.del(key)),
    owners: async () => (await each((raw) => layout.read(raw, key))).flat(),
  };
}

/** @param servers one client, or one for each server of a Redlock */
export function releaseProperties(target: () => string, servers: () => readonly Raw[]): void {
  test.each(layouts)('release reports the state of the server: $convention', async (layout) => {
    const canHold = layout.canHold === true && servers().length === 1;
    const lock = (id: number): RawLock => rawLock(layout, servers(), `job:${id}`);
    await checkReleases(await open(target()), { ...layout, canHold, lock });
  });
}

interface CleanCase {
  readonly convention: 'redisson' | 'redisson-permits' | 'distributed-lock-semaphore';
  readonly forced: boolean;
  readonly expired: number;
  readonly live: number;
  readonly renewed: boolean;
}

export function cleanProperty(target: () => string, raw: () => Raw): void {
  test('clean reports the state of the server', async () => {
    const backend = await open(target());
    const cases = fc.record<CleanCase>({
      convention: fc.constantFrom('redisson', 'redisson-permits', 'distributed-lock-semaphore'),
      forced: fc.boolean(),
      expired: fc.constantFrom(0, 1, 130),
      live: fc.constantFrom(0, 2),
      renewed: fc.constantFrom(false, false, true),
    });
    let id = 0;
    const property = fc.asyncProperty(cases, (one) =>
      checkClean(backend, raw(), `queue:${(id += 1)}`, one),
    );
    await fc.assert(property, { seed: 1861, numRuns: 40, plugins: [fc.unbiased()] });
  });
}

async function checkClean(backend: Backend, raw: Raw, name: string, one: CleanCase): Promise<void> {
  const { convention, expired, live } = one;
  const times = {
    redisson: `redisson_lock_timeout:{${name}}`,
    'redisson-permits': `{${name}}:timeout`,
    'distributed-lock-semaphore': name,
  }[convention];
  const queue = `redisson_lock_queue:{${name}}`;
  const owner = convention === 'distributed-lock-semaphore' ? handle : token;
  const members = numbers(expired + live).map(owner);
  await Promise.all(
    members.map((member, n) => raw.zadd(times, n < expired ? 1000 : future, member)),
  );
  if (convention === 'redisson')
    await Promise.all(members.map((member) => raw.rpush(queue, member)));
  const outcome = await clean(backend, name, {
    ...(one.forced ? { convention } : {}),
    ...(one.renewed ? { meanwhile: () => raw.zadd(times, future, owner(0)) } : {}),
  });
  if (expired === 0) expect(['refused', 'nothing-left', 'no-such-lock']).toContain(outcome);
  else expect(outcome).toBe(one.renewed ? 'changed' : 'cleaned');
  const removed = outcome === 'cleaned' ? expired : 0;
  expect((await raw.zrange(times, '0', '-1')).sort()).toEqual(members.slice(removed));
  if (convention === 'redisson')
    expect(await raw.lrange(queue, 0, -1)).toEqual(members.slice(removed));
  if (convention === 'redisson-permits') expect(Number(await raw.get(name))).toBe(removed);
}
