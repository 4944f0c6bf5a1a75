/** Reads records with the servers' own clients, without what differs between two runs. */
import type { Redis } from 'ioredis';
import { rawEtcd } from '../../systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../../systems/redis/redis-seeder.ts';
import { RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';

type Reader = (target: string, word: string) => Promise<string[]>;

/**
 * The deadline in Redisson's faster multi-lock comes just before the expiry of its key. A waiter that takes
 * over in between leaves two fields of the previous owner, which no client reads again.
 */
async function countFields(raw: Redis, key: string): Promise<number> {
  const hash = await raw.hgetall(key);
  return Object.keys(hash).filter((field) => {
    const [, value, owner] = /^([^:]+):(.+):(?:expire_time|lock_count)$/.exec(field) ?? [];
    return value === undefined || (hash[value] ?? owner) === owner;
  }).length;
}

const sizes: Readonly<Record<string, (raw: Redis, key: string) => Promise<number>>> = {
  hash: countFields,
  list: (raw, key) => raw.llen(key),
  set: (raw, key) => raw.scard(key),
  zset: (raw, key) => raw.zcard(key),
};

async function describeKey(raw: Redis, key: string): Promise<string> {
  const type = await raw.type(key);
  const sizeOf = sizes[type];
  const size = sizeOf === undefined ? '' : ` of ${await sizeOf(raw, key)}`;
  const count = type === 'string' ? /^\d{1,3}$/.exec((await raw.get(key)) ?? '') : null;
  const ttl = (await raw.pttl(key)) > 0 ? ', expires' : '';
  return `${key}: ${type}${size}${count === null ? '' : ` = ${count[0]}`}${ttl}`;
}

/** Omits parents, even empty ones: the server removes an empty container at a time of its own. */
async function walk(raw: RawZooKeeper, path: string): Promise<string[]> {
  const { children, isLeaf } = await new Promise<{ children: string[]; isLeaf: boolean }>(
    (resolve) => {
      raw.client.getChildren(path === '' ? '/' : path, (error: unknown, names, stat) => {
        const isGone = error instanceof Error;
        resolve({ children: isGone ? [] : names, isLeaf: !isGone && stat.cversion <= 0 });
      });
    },
  );
  const below = await Promise.all(children.map((child) => walk(raw, `${path}/${child}`)));
  return [...(isLeaf ? [path] : []), ...below.flat()];
}

const readers: Readonly<Record<string, Reader>> = {
  async redis(target, word) {
    const raw = rawRedis(target);
    // BullMQ's workers write these keys on a timer, whoever holds a job.
    const keys = (await raw.keys(`*${word}*`)).filter((key) => !/:stalled(?:-check)?$/.test(key));
    const records = await Promise.all(keys.map((key) => describeKey(raw, key)));
    await raw.quit();
    return records;
  },
  async etcd(target, word) {
    const raw = rawEtcd(target);
    const keys = await raw.getAll().keys();
    raw.close();
    return keys.filter((key) => key.includes(word));
  },
  async zookeeper(target, word) {
    const raw = await RawZooKeeper.open(target);
    const paths = await walk(raw, '');
    await raw.close();
    return paths.filter((path) => path.includes(word));
  },
};

/** The records whose names contain `word`, which is shown as `*`. Random parts are shown as `#`. */
export async function recordsOf(system: string, target: string, word: string): Promise<string[]> {
  const records = (await readers[system]?.(target, word)) ?? [];
  const random = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}(?::\d+)?|[\da-f]{10,}/g;
  return records.map((one) => one.replaceAll(word, '*').replace(random, '#')).sort();
}
