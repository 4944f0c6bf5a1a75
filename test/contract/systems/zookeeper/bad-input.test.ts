/** Unusual targets and nodes: users, chroots, ACLs and sequence overflow. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Backend, ListTally } from '../../../../src/locks/backend.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { useLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { aclOf, openTarget, RawZooKeeper } from './zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });
let raw: RawZooKeeper;
let app: RawZooKeeper;

beforeAll(async () => {
  raw = await RawZooKeeper.open(lab.target);
  app = await RawZooKeeper.open(lab.target, { auth: 'app:pw', acl: aclOf('app:pw', 'nobody') });
});
beforeEach(async () => {
  await app.removeAll();
});
afterAll(async () => {
  await app.close();
  await raw.close();
});

async function through<T>(url: string, look: (backend: Backend) => Promise<T>): Promise<T> {
  const backend = await openTarget(url);
  try {
    return await look(backend);
  } finally {
    await backend.close();
  }
}

function list(url: string): Promise<{ rows: readonly LockSnapshot[]; tally: ListTally }> {
  return through(url, async (backend) => {
    const listing = backend.list(everyLock, forever);
    return { rows: await collect(listing.locks), tally: listing.tally };
  });
}

const names = (rows: readonly LockSnapshot[]): readonly string[] => rows.map(({ ref }) => ref.name);

describe('nodes that an ACL hides', () => {
  beforeEach(async () => {
    await raw.makePath('/locks/open');
    await raw.create('/locks/open/lock-', 'w1', 'ephemeral-sequential');
    await app.create('/locks/closed', '');
    await app.create('/locks/closed/lock-', 'w2', 'ephemeral-sequential');
    await raw.makePath('/locks/half');
    await app.create('/locks/half/lock-', 'w3', 'ephemeral-sequential');
  });

  test('are counted as hidden while readable locks are listed', async () => {
    const { rows, tally } = await list(lab.target);
    expect(names(rows)).toContain('/locks/open');
    expect(names(rows)).not.toContain('/locks/closed');
    expect(tally.hidden).toBeGreaterThan(0);
  });

  test('produce a note for a hidden holder and an error for a hidden parent', async () => {
    await through(lab.target, async (backend) => {
      const seen = await backend.inspect({ name: parseText('/locks/half') }, forever);
      expect(seen).toMatchObject({ state: 'held' });
      expect(seen?.notes.map(({ code }) => code)).toContain('hidden-children');
      const closed = backend.inspect({ name: parseText('/locks/closed') }, forever);
      await expect(closed).rejects.toMatchObject({
        code: 'zookeeper-no-auth',
        exitCode: 4,
        message: expect.stringContaining('/locks/closed') as unknown,
      });
    });
  });

  test('are visible to the authorized user', async () => {
    const { rows, tally } = await list(lab.target.replace('zk://', 'zk://app:pw@'));
    expect(names(rows).toSorted()).toEqual(['/locks/closed', '/locks/half', '/locks/open']);
    expect(tally.hidden).toBe(0);
  });

  test('are counted as hidden with a wrong password, which ZooKeeper does not reject', async () => {
    const { rows, tally } = await list(lab.target.replace('zk://', 'zk://app:wrong@'));
    expect(names(rows)).not.toContain('/locks/closed');
    expect(tally.hidden).toBeGreaterThan(0);
  });

  test('are reported by the CLI without printing the password', async () => {
    const target = lab.target.replace('zk://', 'zk://app:s3cret-word@');
    const ran = await fencepost(['ls', '--target', target]);
    expect(ran.stdout).toContain('/locks/open');
    expect(ran.stderr).toMatch(/hidden|may not/);
    expect(ran.stdout + ran.stderr).not.toContain('s3cret-word');
  });
});

test('a missing chroot is an error with exit code 4', async () => {
  const [host] = lab.target.split('?');
  const ran = await fencepost(['ls', '--target', `${host ?? ''}/nope?admin=off`]);
  expect([ran.code, ran.stdout]).toEqual([4, '']);
  expect(ran.stderr).toBe(
    `fencepost: chroot "/nope" does not exist on ${host ?? ''}\n  remove the path from the target, or create the node first\n`,
  );
});

test('lock names are relative to the chroot', async () => {
  await raw.makePath('/apps/one/locks/a');
  const path = await raw.create('/apps/one/locks/a/lock-', 'w1', 'ephemeral-sequential');
  const [host, query] = lab.target.split('?');
  await through(`${host ?? ''}/apps/one?${query ?? ''}`, async (backend) => {
    const rows = await collect(backend.list(everyLock, forever).locks);
    expect(names(rows)).toEqual(['/locks/a']);
    const seen = await backend.inspect({ name: parseText('/locks/a') }, forever);
    if (seen === undefined) throw new Error('/locks/a is not there');
    const result = await backend.release(seen, { timeoutMs: 5_000 }, forever);
    expect(result).toMatchObject({ outcome: 'released' });
  });
  expect(await raw.read(path)).toBeUndefined();
});

test('an overflowed sequence number sorts after 2147483647', async () => {
  await raw.makePath('/locks/old');
  for (const [name, owner] of [
    ['lock--2147483648', 'after'],
    ['lock-2147483647', 'before'],
  ] as const) {
    await raw.create(`/locks/old/${name}`, owner, 'ephemeral');
  }
  await through(lab.target, async (backend) => {
    expect(await backend.inspect({ name: parseText('/locks/old') }, forever)).toMatchObject({
      holders: { value: [{ owner: 'before' }] },
      waiters: { list: [{ owner: 'after' }] },
    });
  });
});

test('skips contenders that are deleted during a listing', async () => {
  const parents = Array.from({ length: 40 }, (_, index) => `/locks/busy-${index}`);
  for (const parent of parents) await raw.makePath(parent);
  const churning = new AbortController();
  const churn = (async () => {
    while (!churning.signal.aborted) {
      const made = await Promise.all(
        parents.map((parent) => raw.create(`${parent}/lock-`, 'w', 'ephemeral-sequential')),
      );
      await Promise.all(made.map((path) => raw.remove(path)));
    }
  })();
  try {
    for (let round = 0; round < 5; round += 1) {
      const { rows, tally } = await list(lab.target);
      expect(tally.hidden).toBe(0);
      expect(rows.filter(({ state }) => state !== 'held' && state !== 'free')).toEqual([]);
    }
  } finally {
    churning.abort();
    await churn;
  }
});
