/** Real-world cases, set up as etcdctl would and read through the adapter. */
import type { Etcd3 } from 'etcd3';
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import {
  addUser,
  bytes,
  enableUsers,
  enter,
  openTarget,
  rawEtcd,
  valueAt,
  type EtcdGrant,
} from './etcd-seeder.ts';

const how = { timeoutMs: 5_000 };

async function look(backend: Backend, name: string): Promise<LockDetail> {
  const seen = await backend.inspect({ name: parseText(name) }, forever);
  if (seen === undefined) throw new Error(`${name} is not there`);
  return seen;
}

describe('a queue of three whose second member dies', () => {
  const plain = useLab({ system: 'etcd' });
  const name = '/locks/build';
  let raw: Etcd3;
  let backend: Backend;
  let a: EtcdGrant;
  let b: EtcdGrant;
  let c: EtcdGrant;

  beforeAll(async () => {
    raw = rawEtcd(plain.target);
    backend = await openTarget(plain.target);
  });
  beforeEach(async () => {
    await raw.delete().all();
    // Lease IDs descend, so that key order differs from queue order.
    a = await enter(raw, parseText(name), 'a', 300, '7587862190000000300');
    b = await enter(raw, parseText(name), 'b', 300, '7587862190000000200');
    c = await enter(raw, parseText(name), 'c', 300, '7587862190000000100');
    await raw.leaseClient.leaseRevoke({ ID: b.lease });
  });
  afterEach(async () => {
    for (const { lease } of [a, c]) {
      await raw.leaseClient.leaseRevoke({ ID: lease }).catch(() => undefined);
    }
  });
  afterAll(async () => {
    await backend.close();
    raw.close();
  });

  test('reports the first as holder and the third as the only waiter, with its own lease', async () => {
    const lock = await look(backend, name);
    expect(valueOf(lock.holders)).toMatchObject([{ owner: 'a', record: a.key, holds: 1 }]);
    expect(lock.lease).toMatchObject({ kind: 'ttl', grantedMs: { value: 300_000 } });
    expect(lock.lease.kind === 'ttl' && lock.lease.ttlMs).toBeGreaterThan(290_000);
    expect(lock.waiters).toMatchObject({
      kind: 'exact',
      list: [
        {
          position: 1,
          owner: 'c',
          record: c.key,
          lease: { kind: 'ttl', grantedMs: { value: 300_000 } },
        },
      ],
    });
    const waiting = lock.waiters.kind === 'exact' ? lock.waiters.list[0]?.lease : undefined;
    expect(waiting?.kind === 'ttl' && waiting.ttlMs).toBeGreaterThan(290_000);
  });

  test("a release deletes only the holder's key, and the next holder has a larger fencing token", async () => {
    const lock = await look(backend, name);
    expect(backend.preview(lock, {})).toMatchObject({
      deletes: [{ record: a.key }],
      next: { kind: 'known', value: { owner: 'c', record: c.key } },
    });
    expect((await backend.release(lock, how, forever)).outcome).toBe('released');
    expect(await valueAt(raw, a.key)).toBeUndefined();
    const next = await look(backend, name);
    expect(valueOf(next.holders)).toMatchObject([{ owner: 'c' }]);
    expect(fenceOf(next)).toBeGreaterThan(fenceOf(lock));
  });

  test('the next holder is unaffected if the owner releases between plan and confirmation', async () => {
    const lock = await look(backend, name);
    await raw.kv.deleteRange({ key: bytes(a.key) });
    expect((await backend.release(lock, how, forever)).outcome).toBe('already-gone');
    expect(await valueAt(raw, c.key)).toBe('c');
  });

  test('a key recreated with the same name and lease is a new grant', async () => {
    const lock = await look(backend, name);
    await raw.kv.deleteRange({ key: bytes(a.key) });
    await raw.kv.put({ key: bytes(a.key), value: Buffer.from('a'), lease: a.lease });
    const result = await backend.release(lock, how, forever);
    expect(result).toMatchObject({
      outcome: 'changed-hands',
      now: expect.stringMatching(/created \d+.* → a, created \d+/) as unknown,
    });
    expect(await valueAt(raw, a.key)).toBe('a');
  });
});

describe('a cluster with users', () => {
  const secured = useLab({ system: 'etcd' });
  const as = (user: string): string => secured.target.replace('etcd://', `etcd://${user}@`);
  let raw: Etcd3;
  let op: Backend;

  beforeAll(async () => {
    const plain = rawEtcd(secured.target);
    await addUser(
      plain,
      { name: 'op', password: 'oppw' },
      { permType: 'Readwrite', key: Buffer.from('/locks/'), range_end: Buffer.from('/locks0') },
    );
    await plain.auth.userAdd({ name: 'nobody', password: 'nopw' });
    await enableUsers(plain, 'rootpw');
    plain.close();
    raw = rawEtcd(as('root:rootpw'));
    await enter(raw, parseText('/locks/build'), 'a', 300);
    await enter(raw, parseText('/other/build'), 'b', 300);
    op = await openTarget(as('op:oppw'));
  });
  afterAll(async () => {
    await op.close();
    raw.close();
  });

  /** Returns the error that `user` gets when listing `pattern`. */
  async function refusal(user: string, pattern?: string): Promise<Record<string, unknown>> {
    const backend = await openTarget(as(user));
    const query = { ...everyLock, pattern: pattern === undefined ? undefined : parseText(pattern) };
    try {
      await collect(backend.list(query, forever).locks);
      throw new Error('it was not refused');
    } catch (error) {
      const { code, message, hint, exitCode } = error as Record<string, unknown>;
      return { code, message, hint, exitCode };
    } finally {
      await backend.close();
    }
  }

  test('an account that may read a prefix lists that prefix, with the leases', async () => {
    const query = { ...everyLock, pattern: parseText('/locks/*') };
    const rows = await collect(op.list(query, forever).locks);
    expect(rows).toMatchObject([
      { ref: { name: '/locks/build' }, state: 'held', lease: { kind: 'ttl' } },
    ]);
  });

  test('no pattern lists the readable keys, and says that there may be others', async () => {
    const { locks, tally } = op.list(everyLock, forever);
    expect(await collect(locks)).toMatchObject([{ ref: { name: '/locks/build' } }]);
    expect(tally.outOfReach).toEqual([expect.stringContaining('/locks/*')]);
  });

  test('a watch without a pattern is notified of the readable keys, and reads them', async () => {
    if ('unsupported' in op.follow) throw new Error('etcd has no follower');
    const [follower, end, touched] = [op.follow(everyLock), new AbortController(), vi.fn()];
    onTestFinished(() => {
      end.abort();
    });
    expect(await follower.listen({ touched, lost: vi.fn() }, end.signal)).toBe('writes');
    const ref = { name: parseText('/locks/watched') };
    await enter(raw, ref.name, 'c', 300);
    await vi.waitFor(
      () => {
        expect(touched).toHaveBeenCalledWith(ref);
      },
      { timeout: 10_000 },
    );
    expect(await follower.reread([ref], forever)).toMatchObject([{ state: 'held' }]);
    // The account can read the queue of this name, but not the key.
    expect(await follower.reread([{ name: parseText('/locks') }], forever)).toEqual([]);
    await expect(
      follower.reread([{ name: parseText('/other/build') }], forever),
    ).rejects.toMatchObject({ code: 'range-refused' });
  });

  test('a pattern for all keys is refused, and the hint names the readable prefix', async () => {
    const told = await refusal('op:oppw', '*');
    expect(told).toMatchObject({ code: 'range-refused', exitCode: 4 });
    expect(told.message).toMatch(/do not allow reading the whole range \(every key\)/);
    expect(told.hint).toContain("fencepost ls '/locks/*'");
  });

  test('listing another prefix or inspecting a lock in it is refused', async () => {
    expect(await refusal('op:oppw', '/other/*')).toMatchObject({ code: 'range-refused' });
    await expect(look(op, '/other/build')).rejects.toMatchObject({ code: 'range-refused' });
  });

  test('an account without roles gets a hint to specify a prefix', async () => {
    const told = await refusal('nobody:nopw');
    expect(told).toMatchObject({ code: 'range-refused' });
    expect(told.hint).toContain('specify a readable prefix');
  });

  test('wrong password, missing password, missing user and missing permission have distinct messages', async () => {
    const told = await Promise.all([
      refusal('op:WrongPassword'),
      refusal('op'),
      refusal(''),
      refusal('op:oppw', '*'),
    ]);
    expect(told.map(({ code }) => code)).toEqual([
      'wrong-password',
      'password-needed',
      'password-needed',
      'range-refused',
    ]);
    expect(new Set(told.map(({ message }) => message)).size).toBe(4);
    expect(told.every(({ exitCode }) => exitCode === 4)).toBe(true);
    expect(JSON.stringify(told)).not.toMatch(/WrongPassword|oppw|rootpw/);
  });

  test('the account releases a lock in its own range', async () => {
    const grant = await enter(raw, parseText('/locks/nightly'), 'a', 300);
    const seen = await look(op, '/locks/nightly');
    expect((await op.release(seen, how, forever)).outcome).toBe('released');
    expect(await valueAt(raw, grant.key)).toBeUndefined();
  });

  test('a target is displayed with its user and without its password', () => {
    expect(op.display).toBe(stringToText(as('op:***')));
  });
});

function fenceOf(lock: LockDetail): bigint {
  if (lock.fence.kind !== 'token') throw new Error('no fence');
  return lock.fence.token;
}
