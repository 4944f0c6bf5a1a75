/** If keyspace events are already enabled, a watch detects changes before its next poll. */
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fencedKeys } from '../../../../src/systems/redis/conventions/fenced-layout.ts';
import type { LockChange } from '../../../../src/on-call/watch/changes.ts';
import { followDefaults } from '../../../../src/on-call/watch/follow.ts';
import { watchLocks } from '../../../../src/on-call/watch/watch-locks.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { everyLock } from '../../locks/backend/subject.ts';
import { openTarget, rawRedis } from './redis-seeder.ts';

const lab = useLab({ system: 'redis' });
let raw: Redis;
beforeAll(() => {
  raw = rawRedis(lab.target);
});
afterAll(async () => {
  await raw.quit();
});

const owner = '8f14e45fceea167a5a36dedd4bea2543';
/** Long enough that no scheduled poll runs during the test. */
const everyMs = 600_000;

/** Watches locks until `use` completes. */
async function watching(use: (changes: readonly LockChange[]) => Promise<void>): Promise<void> {
  const backend = await openTarget(lab.target);
  const end = new AbortController();
  const changes: LockChange[] = [];
  let looks = 0;
  const watch = (async () => {
    const options = { ...followDefaults, everyMs, query: everyLock };
    for await (const step of watchLocks([backend], () => options, end.signal)) {
      looks += 1;
      for (const change of step.changes) if (change.kind !== 'gap') changes.push(change);
    }
  })();
  watch.catch(() => undefined);
  try {
    await until('the first look is over', () => looks > 0);
    await use(changes);
  } finally {
    end.abort('done');
    await expect(watch).rejects.toMatchObject({ code: 'interrupted' });
    await backend.close();
  }
}

function told(changes: readonly LockChange[], kind: string, lock: string): Promise<LockChange> {
  return until(`"${kind}" is told of ${lock}`, () =>
    changes.find((one) => one.kind === kind && one.lock === lock),
  );
}

test('reports lock changes from events, including locks whose name differs from their key', async () => {
  await raw.config('SET', 'notify-keyspace-events', 'KA');
  const { lock } = fencedKeys('orders:42');
  await raw.hset(lock, { owner, fence: '7' });
  await raw.pexpire(lock, 600_000);
  await watching(async (changes) => {
    await raw.set('lock:told', owner, 'PX', 600_000);
    await told(changes, 'taken', 'lock:told');
    await raw.set('lock:told', `${owner}2`, 'PX', 600_000);
    await told(changes, 'handed-over', 'lock:told');
    await raw.del('lock:told');
    await told(changes, 'freed', 'lock:told');

    expect(changes.find(({ kind }) => kind === 'seen')?.lock).toBe('orders:42');
    await raw.pexpire(lock, 1_200_000);
    await told(changes, 'renewed', 'orders:42');
    await raw.del(lock);
    await told(changes, 'freed', 'orders:42');
  });
});

test('does not enable keyspace events', async () => {
  await raw.config('SET', 'notify-keyspace-events', '');
  await watching(async () => {
    expect(await raw.config('GET', 'notify-keyspace-events')).toEqual([
      'notify-keyspace-events',
      '',
    ]);
  });
});
