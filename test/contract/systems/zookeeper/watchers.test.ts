/** Waiter watches as seen by a read-only account, with and without server diagnostics. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { aclOf, openTarget, RawZooKeeper } from './zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });
let holder: RawZooKeeper;
let waiter: RawZooKeeper;
let observer: RawZooKeeper;
let paths: readonly [string, string];

beforeAll(async () => {
  const own = { auth: 'app:pw', acl: aclOf('app:pw', 'world-reads') };
  holder = await RawZooKeeper.open(lab.target, own);
  waiter = await RawZooKeeper.open(lab.target, own);
  observer = await RawZooKeeper.open(lab.target);
});
beforeEach(async () => {
  await holder.removeAll();
  await holder.makePath('/locks/a');
  paths = [
    await holder.create('/locks/a/lock-', 'w1', 'ephemeral-sequential'),
    await waiter.create('/locks/a/lock-', 'w2', 'ephemeral-sequential'),
  ];
});
afterAll(async () => {
  await Promise.all([holder, waiter, observer].map((session) => session.close()));
});

/** Inspects the lock through a new read-only session. */
async function inspect(url: string): Promise<LockDetail> {
  const backend = await openTarget(url);
  try {
    const seen = await backend.inspect({ name: parseText('/locks/a') }, forever);
    if (seen === undefined) throw new Error('/locks/a is not there');
    return seen;
  } finally {
    await backend.close();
  }
}

const strandedIn = ({ notes }: LockDetail): readonly string[] =>
  notes.flatMap(({ code, text }) => (code === 'stranded-waiter' ? [text] : []));

describe('a waiter', () => {
  test('is stranded if only another session watches its predecessor', async () => {
    await observer.watch(paths[0]);
    const seen = await inspect(lab.target);
    expect(strandedIn(seen)).toEqual([expect.stringContaining('lock-0000000001')]);
    expect(seen.waiters).toMatchObject({
      list: [{ owner: 'w2', watches: { kind: 'known', value: 'nothing' } }],
    });
  });

  test('is not stranded if it watches its predecessor', async () => {
    await observer.watch(paths[0]);
    await waiter.watch(paths[0]);
    const seen = await inspect(lab.target);
    expect(strandedIn(seen)).toEqual([]);
    expect(seen.waiters).toMatchObject({
      list: [{ watches: { kind: 'known', value: 'lock-0000000000' } }],
    });
  });

  test('is checked with four-letter words when admin=off', async () => {
    const url = lab.target.replace(/\?.*$/, '?admin=off');
    expect(strandedIn(await inspect(url))).toHaveLength(1);
    await waiter.watch(paths[0]);
    expect(strandedIn(await inspect(url))).toEqual([]);
  });
});

describe('with four-letter words off and admin=off', () => {
  const closed = useLab({ system: 'zookeeper', options: { '4lw': 'off' } });

  test('watches are unknown with a reason, and no waiter is reported as stranded', async () => {
    const url = closed.target.replace(/\?.*$/, '?admin=off');
    const raw = await RawZooKeeper.open(url);
    await raw.makePath('/locks/a');
    await raw.create('/locks/a/lock-', 'w1', 'ephemeral-sequential');
    await raw.create('/locks/a/lock-', 'w2', 'ephemeral-sequential');
    const seen = await inspect(url);
    await raw.close();
    expect(strandedIn(seen)).toEqual([]);
    expect(seen.waiters).toMatchObject({
      list: [
        {
          watches: {
            kind: 'unknown',
            reason: expect.stringContaining("wchp is not in the server's whitelist") as unknown,
          },
        },
      ],
    });
  });
});
