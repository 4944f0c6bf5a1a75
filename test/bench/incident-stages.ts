/** For each system: one held lock, and how to add waiters for it, other locks and past grants. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Etcd3 } from 'etcd3';
import mysql from 'mysql2/promise';
import zooKeeper from 'node-zookeeper-client';
import pg from 'pg';
import { fencedEntryTypes, fencedKeys } from '../../src/systems/redis/conventions/fenced-layout.ts';
import { until } from '../helpers/until.ts';
import { command, fill, hex } from './redis-fill.ts';
import { create } from './zookeeper-listing.ts';

export type Input = 'waiters' | 'locks' | 'grants';

export interface Incident {
  readonly lock: string;
  /** Adds the items with the numbers `from` to `to - 1`. */
  readonly add: Readonly<Record<Input, (from: number, to: number) => Promise<unknown>>>;
  readonly close: () => unknown;
}

export interface System {
  readonly name: string;
  readonly usual: Readonly<Record<Input, number>>;
  /** The server stores past grants. */
  readonly keepsPast: boolean;
  readonly labOptions?: (largest: number, input: Input) => Record<string, string>;
  stage(target: string, port: number, input: Input): Promise<Incident>;
}

const usual = { waiters: 100, locks: 200, grants: 200 };
/** Each waiter of a database is a connection. */
const usualInSql = { ...usual, waiters: 2 };
const dayMs = 86_400_000;
const nothing = (): Promise<void> => Promise.resolve();

async function each(
  from: number,
  to: number,
  write: (n: number) => Promise<unknown>,
): Promise<void> {
  let next = from;
  const writer = async (): Promise<void> => {
    while (next < to) await write(next++);
  };
  await Promise.all(Array.from({ length: 64 }, writer));
}

/** Redisson's fair lock stores its waiters, and the fenced convention its past. */
const redis: System = {
  name: 'redis',
  usual,
  keepsPast: true,
  async stage(_target, port, input) {
    const lock = 'orders';
    const keys = fencedKeys(lock);
    const adding = (commandsFor: (n: number) => string) => (from: number, to: number) =>
      fill(port, to - from, (n) => commandsFor(from + n));
    if (input !== 'grants') {
      const held = command('HSET', lock, `${randomUUID()}:1`, '1');
      await fill(port, 1, () => held + command('PEXPIRE', lock, String(dayMs)));
    }
    const add = {
      waiters: adding((n) => {
        const [waiter, dueMs] = [`${randomUUID()}:1`, Date.now() + dayMs + n];
        return (
          command('RPUSH', `redisson_lock_queue:{${lock}}`, waiter) +
          command('ZADD', `redisson_lock_timeout:{${lock}}`, String(dueMs), waiter)
        );
      }),
      locks: adding((n) => command('SET', `lock:${n}`, hex(n) + hex(n + 1), 'PX', String(dayMs))),
      grants: adding((n) => {
        const grant = ['owner', randomUUID(), 'fence', String(n + 1)];
        return (
          command('XADD', keys.history, '*', 'type', fencedEntryTypes.grant, ...grant) +
          command('HSET', keys.lock, ...grant) +
          command('PEXPIRE', keys.lock, String(dayMs)) +
          command('INCR', keys.fence)
        );
      }),
    };
    return { lock, add, close: nothing };
  },
};

const etcd: System = {
  name: 'etcd',
  usual,
  keepsPast: true,
  async stage(_target, port) {
    const client = new Etcd3({ hosts: `127.0.0.1:${port}` });
    const lock = '/locks/orders';
    const contend = async (name: string): Promise<Buffer> => {
      const { ID: lease } = await client.leaseClient.leaseGrant({ TTL: 3600 });
      const key = Buffer.from(`${name}/${BigInt(lease).toString(16)}`);
      await client.kv.put({ key, lease });
      return key;
    };
    const queue = [await contend(lock)];
    const handOver = async (): Promise<unknown> => {
      queue.push(await contend(lock));
      return client.kv.deleteRange({ key: queue.shift() ?? Buffer.alloc(0) });
    };
    const add: Incident['add'] = {
      waiters: (from, to) => each(from, to, () => contend(lock)),
      locks: (from, to) => each(from, to, (n) => contend(`/locks/job-${n}`)),
      grants: (from, to) => each(from, to, handOver),
    };
    return { lock, add, close: client.close.bind(client) };
  },
};

const zookeeper: System = {
  name: 'zookeeper',
  usual,
  keepsPast: false,
  async stage(_target, port) {
    const client = zooKeeper.createClient(`127.0.0.1:${port}`, { sessionTimeout: 60_000 });
    client.connect();
    await once(client, 'connected');
    const { EPHEMERAL_SEQUENTIAL, PERSISTENT } = zooKeeper.CreateMode;
    const contend = (name: string): Promise<string> =>
      create(client, `${name}/_c_${randomUUID()}-lock-`, EPHEMERAL_SEQUENTIAL);
    const take = async (name: string): Promise<string> =>
      contend(await create(client, name, PERSISTENT));
    const lock = '/locks/orders';
    await create(client, '/locks', PERSISTENT);
    await take(lock);
    const add: Incident['add'] = {
      waiters: (from, to) => each(from, to, () => contend(lock)),
      locks: (from, to) => each(from, to, (n) => take(`/locks/job-${n}`)),
      grants: nothing,
    };
    return { lock, add, close: client.close.bind(client) };
  },
};

interface Session {
  query(sql: string): Promise<unknown>;
  end(): unknown;
}

interface Dialect {
  readonly lock: string;
  readonly acquire: string;
  /** Selects one row for each waiting session. */
  readonly waiting: string;
}

function database(
  name: string,
  connect: (url: string) => Promise<Session>,
  { lock, acquire, waiting }: Dialect,
): System {
  return {
    name,
    usual: usualInSql,
    keepsPast: false,
    labOptions: (largest, input) =>
      input === 'waiters' ? { max_connections: String(largest + 20) } : {},
    async stage(target) {
      const holder = await connect(target);
      const sessions = [holder];
      await holder.query(acquire);
      await holder.query(
        'CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NULL, locked_at timestamp NULL, locked_by varchar(255))',
      );
      const add: Incident['add'] = {
        async waiters(from, to) {
          for (let n = from; n < to; n += 1) {
            const waiter = await connect(target);
            sessions.push(waiter);
            waiter.query(acquire).catch(() => undefined);
          }
          await until(
            'all sessions wait',
            async () => [await holder.query(waiting)].flat().length === to,
          );
        },
        locks(from, to) {
          const rows = Array.from(
            { length: to - from },
            (_, n) => `('job-${from + n}', now() + interval '1' day, now(), 'host-${n % 100}')`,
          );
          return holder.query(`INSERT INTO shedlock VALUES ${rows.join(', ')}`);
        },
        grants: nothing,
      };
      return { lock, add, close: () => Promise.all(sessions.map((one) => one.end())) };
    },
  };
}

const postgres = database(
  'postgres',
  async (url) => {
    const client = new pg.Client(url).on('error', () => undefined);
    await client.connect();
    return {
      query: async (sql) => (await client.query<object>(sql)).rows,
      end: () => client.end(),
    };
  },
  {
    lock: '42',
    acquire: 'SELECT pg_advisory_lock(42)',
    waiting: 'SELECT 1 FROM pg_locks WHERE NOT granted',
  },
);

const mySql = database(
  'mysql',
  async (url) => {
    const client = (await mysql.createConnection(url)).on('error', () => undefined);
    return { query: async (sql) => (await client.query(sql))[0], end: client.destroy.bind(client) };
  },
  {
    lock: 'orders',
    acquire: "SELECT GET_LOCK('orders', 3600)",
    waiting: "SELECT 1 FROM information_schema.processlist WHERE state = 'User lock'",
  },
);

export const systems: readonly System[] = [redis, etcd, zookeeper, postgres, mySql];
