/** For how long a release waits for the renewal of a 60 s lease, by the library of each backend. */
import { expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import { untilRenewalMs } from '../../../../src/on-call/release/observation.ts';
import { redisDo } from '../../../helpers/redis.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { enter, grantLease, rawEtcd } from '../../systems/etcd/etcd-seeder.ts';
import { inSeconds, useDatabase } from '../../systems/sql/database.ts';
import { open } from './outcomes/operator.ts';

const redis = useLab({ system: 'redis' });
const etcd = useLab({ system: 'etcd' });
const database = useDatabase('postgres');
const shedLockValue = 'ADDED:2026-01-01T00:00:00.000Z@batch-7';

/** In tens of seconds, because the lease runs down meanwhile: 2 is a third, 3 half, 4 two thirds. */
async function waitOf(url: string, name: string): Promise<number | undefined> {
  const lock = await (await open(url)).inspect({ name: parseText(name) }, forever);
  return lock && Math.floor(untilRenewalMs(lock, 0) / 10_000);
}

test.each([
  { library: 'ShedLock', name: 'job-lock:default:close', value: shedLockValue, wait: 3 },
  { library: 'an unknown library', name: 'lock:report', value: 'worker-7', wait: 4 },
  { library: 'BullMQ, for a deduplication key', name: 'bull:mail:de:7', value: '7', wait: 4 },
  {
    library: 'asynq, for a uniqueness key',
    name: 'asynq:{default}:unique:mail:0cc175b9c0f1b6a831c399e269772661',
    value: '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5',
    wait: 0,
  },
])('Redis: $library', async ({ name, value, wait }) => {
  await redisDo(redis, ['SET', name, value, 'EX', '60']);
  expect(await waitOf(redis.target, name)).toBe(wait);
});

test('etcd', async () => {
  const raw = rawEtcd(etcd.target);
  onTestFinished(() => {
    raw.close();
  });
  await enter(raw, parseText('/mutex'), '', 60);
  const values = { '/lock/report': 'worker-7', 'shedlock:default:close': shedLockValue };
  for (const [key, value] of Object.entries(values))
    await raw
      .put(key)
      .value(value)
      .lease(await grantLease(raw, 60));
  const waits = ['/mutex', ...Object.keys(values)].map((name) => waitOf(etcd.target, name));
  expect(await Promise.all(waits)).toEqual([2, 4, 0]);
});

test('SQL: ShedLock', async () => {
  await database.query(
    `CREATE TABLE shedlock (name text PRIMARY KEY, lock_until timestamptz, locked_at timestamptz, locked_by text);
    INSERT INTO shedlock VALUES ('close', ${inSeconds(60)}, ${inSeconds(0)}, 'batch-7')`,
  );
  expect(await waitOf(database.url(), 'close')).toBe(3);
});
