/** Locks whose release can be undone, each with its own client. */
import { onTestFinished } from 'vitest';
import type { RowEdit } from '../../../../src/locks/model/row.ts';
import { useLab } from '../../../helpers/servers.ts';
import { rawEtcd } from '../../systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../../systems/redis/redis-seeder.ts';
import { useDatabase, type TestDatabase } from '../../systems/sql/database.ts';

export interface UndoSubject {
  readonly target: string;
  readonly name: string;
  readonly edit?: RowEdit;
  /** Resolves with false if the lock is held. */
  take(owner: string): Promise<boolean>;
  free(): Promise<unknown>;
  /** Everything that is stored, as JSON. */
  read(): Promise<string>;
}

function redisSubject(target: string, key: string, write: string, name = key): UndoSubject {
  const raw = rawRedis(target);
  onTestFinished(() => {
    raw.disconnect();
  });
  const script = `if redis.call('EXISTS', KEYS[1]) == 1 then return 0 end ${write} return 1`;
  const content = async () =>
    (await raw.type(key)) === 'string' ? raw.get(key) : raw.hgetall(key);
  return {
    target,
    name,
    take: async (owner) => (await raw.eval(script, 1, key, owner)) === 1,
    free: () => raw.flushall(),
    read: async () =>
      JSON.stringify([
        await content(),
        (await raw.pttl(key)) > 0,
        await raw.zscore('uniquejobs:digests', name),
      ]),
  };
}

function etcdSubject(target: string): UndoSubject {
  const [raw, name] = [rawEtcd(target), '/locks/report'];
  onTestFinished(() => {
    raw.close();
  });
  return {
    target,
    name,
    take: async (owner) =>
      (await raw.if(name, 'Create', '==', 0).then(raw.put(name).value(owner)).commit()).succeeded,
    free: () => raw.delete().key(name).exec(),
    read: async () => JSON.stringify(await raw.get(name).string()),
  };
}

function rowSubject({ url, query, system }: TestDatabase, deletes: boolean): UndoSubject {
  const table = deletes ? 'app_locks' : 'exports';
  const insert =
    system === 'mysql'
      ? "INSERT IGNORE app_locks VALUES ('a', ?, now())"
      : "INSERT INTO app_locks VALUES ('a', ?, now()) ON CONFLICT DO NOTHING";
  const update =
    "UPDATE exports SET status = 'running', locked_by = ?, locked_at = now() WHERE status = 'queued'";
  const time = system === 'mysql' ? 'timestamp(6)' : 'timestamptz';
  return {
    target: url(),
    name: `${table}:a`,
    edit: { deletes, set: deletes ? [] : ['status=queued', 'locked_by=NULL', 'locked_at=NULL'] },
    take: async (owner) => (await query(deletes ? insert : update, owner)).count === 1,
    free: () =>
      query(`CREATE TABLE IF NOT EXISTS app_locks (name varchar(9) PRIMARY KEY, owner text NOT NULL, created_at ${time});
        CREATE TABLE IF NOT EXISTS exports (id varchar(9) PRIMARY KEY, status text, locked_by text, locked_at ${time} NULL);
        DELETE FROM app_locks; DELETE FROM exports; INSERT INTO exports VALUES ('a', 'queued', NULL, NULL)`),
    read: async () => JSON.stringify((await query(`SELECT * FROM ${table}`)).rows),
  };
}

export const [oldOwner, newOwner] = ['a1b2c3d4e5f60718293a4b5c', 'f1b2c3d4e5f60718293a4b5d'];

export function useUndoSubjects() {
  const [redis, etcd] = [useLab({ system: 'redis' }), useLab({ system: 'etcd' })];
  const [postgres, mysql] = [useDatabase('postgres'), useDatabase('mysql')];
  const subjects = {
    'a Redis string': () =>
      redisSubject(
        redis.target,
        'device:12:lock',
        "redis.call('SET', KEYS[1], ARGV[1], 'EX', 600)",
      ),
    'a Redis hash with an index': () =>
      redisSubject(
        redis.target,
        'uniquejobs:a:LOCKED',
        "redis.call('HSET', KEYS[1], ARGV[1], 1) redis.call('ZADD', 'uniquejobs:digests', 5.5, 'uniquejobs:a')",
        'uniquejobs:a',
      ),
    'a fenced Redis lock': () =>
      redisSubject(
        redis.target,
        'fencepost:{pay}:lock',
        "redis.call('HSET', KEYS[1], 'owner', ARGV[1], 'fence', redis.call('INCR', 'fencepost:{pay}:fence'), 'grantedAt', 1, 'leaseMs', 9)",
        'pay',
      ),
    'an etcd key': () => etcdSubject(etcd.target),
    'an updated PostgreSQL row': () => rowSubject(postgres, false),
    'a deleted PostgreSQL row': () => rowSubject(postgres, true),
    'an updated MySQL row': () => rowSubject(mysql, false),
    'a deleted MySQL row': () => rowSubject(mysql, true),
  };
  return { redis, postgres, mysql, subjects };
}
