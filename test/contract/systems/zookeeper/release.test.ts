/** ZooKeeper releases with a replaced node, lost messages, missing permissions and version 0. */
import zookeeper from 'node-zookeeper-client';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import type { ReleaseResult } from '../../../../src/locks/model/release.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { zooKeeperRelay, type Fate, type ZooKeeperRelay } from './zookeeper-relay.ts';
import { aclOf, openTarget, RawZooKeeper } from './zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });
let owner: RawZooKeeper;
let other: RawZooKeeper;
let relay: ZooKeeperRelay;
let backend: Backend;

beforeAll(async () => {
  owner = await RawZooKeeper.open(lab.target, { auth: 'owner:pw' });
  other = await RawZooKeeper.open(lab.target, { auth: 'owner:pw' });
});
beforeEach(async () => {
  await owner.removeAll();
  relay = await zooKeeperRelay(lab.target);
  backend = await openTarget(relay.url());
});
afterEach(async () => {
  await backend.close();
  await relay.close();
});
afterAll(async () => {
  await owner.close();
  await other.close();
});

const guid = '_c_11111111-2222-4333-8444-555555555555-';
const unique = `/locks/a/${guid}lock-0000000000`;

async function take(path: string, data = 'w1', by = owner): Promise<string> {
  await by.makePath(path.slice(0, path.lastIndexOf('/')));
  return by.create(path, data, 'ephemeral');
}

async function look(name: string): Promise<LockDetail> {
  const lock = await backend.inspect({ name: parseText(name) }, forever);
  if (lock === undefined) throw new Error(`${name} is not there`);
  return lock;
}

function release(seen: LockDetail, timeoutMs = 5_000): Promise<ReleaseResult> {
  return backend.release(seen, { timeoutMs, acceptsIncomplete: true }, forever);
}

describe('a name with a GUID', () => {
  test('is deleted by one versioned request, even if its owner wrote it after the snapshot', async () => {
    await take(unique);
    const seen = await look('/locks/a');
    await owner.setData(unique, 'w1 still');
    expect(await release(seen)).toMatchObject({ outcome: 'released' });
    expect(await owner.read(unique)).toBeUndefined();
    expect([relay.count('delete'), relay.count('setData')]).toEqual([1, 0]);
  });

  test('is preserved without a retry if its owner writes it concurrently', async () => {
    await take(unique);
    const seen = await look('/locks/a');
    relay.next('delete', unique, async () => {
      await owner.setData(unique, 'still here');
      return 'passes';
    });
    const result = await release(seen);
    expect(result).toMatchObject({ outcome: 'changed-hands' });
    expect(await owner.read(unique)).toMatchObject({ data: 'still here', version: 1 });
    expect(relay.count('delete')).toBe(1);
  });

  test('reports the new holder if the queue has advanced', async () => {
    await take(unique);
    const next = `/locks/a/${guid}lock-0000000001`;
    await take(next, 'w2', other);
    const seen = await look('/locks/a');
    await owner.remove(unique);
    const result = await release(seen);
    expect(result).toMatchObject({ outcome: 'changed-hands' });
    expect(result.outcome === 'changed-hands' && result.now).toMatch(/w1 .*gone.*w2.*holds it/);
    expect(await other.read(next)).toBeDefined();
    expect(relay.count('delete')).toBe(0);
  });
});

describe('a reusable name, without CREATE on the parent', () => {
  const solo = '/closed/solo-lock';

  beforeEach(async () => {
    const { ACL, Id, Permission } = zookeeper;
    const world = new ACL(Permission.READ | Permission.DELETE, new Id('world', 'anyone'));
    const admin = await RawZooKeeper.open(lab.target, {
      acl: [...aclOf('owner:pw', 'nobody'), world],
    });
    await admin.create('/closed', '');
    await admin.close();
  });

  test('requires an override, because watchers would miss the deletion', async () => {
    await take(solo);
    expect(await backend.preflight(await look(solo), {}, forever)).toMatchObject({
      result: 'incomplete',
    });
  });

  test('is refused without WRITE permission, and never deleted unguarded', async () => {
    const acl = aclOf('owner:pw', 'world-reads');
    const app = await RawZooKeeper.open(lab.target, { auth: 'owner:pw', acl });
    await take(solo, 'w1', app);
    const seen = await look(solo);
    expect(await backend.preflight(seen, {}, forever)).toMatchObject({ result: 'denied' });
    expect(await release(seen)).toMatchObject({ outcome: 'refused' });
    expect(relay.count('delete')).toBe(0);
    await app.close();
  });

  test('is not deleted after a lost reply to the write', async () => {
    await take(solo);
    const seen = await look(solo);
    relay.next('setData', solo, () => Promise.resolve('reply-lost'));
    expect(await release(seen, 1_000)).toMatchObject({ outcome: 'refused' });
    expect(await owner.read(solo)).toMatchObject({ data: 'w1', version: 1 });
    expect(relay.count('delete')).toBe(0);
  });

  test('is written sixteen times, then deleted at the resulting version', async () => {
    await take(solo);
    const result = await release(await look(solo));
    expect(result).toMatchObject({
      outcome: 'released',
      reply: 'version raised to 16, deleted at data version 16',
    });
    expect([relay.count('setData'), relay.count('delete')]).toEqual([16, 1]);
  });

  test('is untouched if replaced at the same data version before the release', async () => {
    await take(solo);
    const seen = await look(solo);
    await owner.remove(solo);
    await take(solo, 'w2', other);
    expect(await release(seen)).toMatchObject({
      outcome: 'changed-hands',
      reply: 'nothing was sent',
    });
    expect(await other.read(solo)).toMatchObject({ data: 'w2', version: 0 });
    expect([relay.count('setData'), relay.count('delete')]).toEqual([0, 0]);
  });

  test('is preserved and its data restored if replaced just before the write', async () => {
    await take(solo);
    const seen = await look(solo);
    // After the refused transaction, one read checks the node and the next is pipelined with the
    // write.
    const thenOnRead = (act: () => Promise<Fate>) => (): Promise<Fate> => {
      relay.next('getData', solo, act);
      return Promise.resolve('passes');
    };
    const replace = async (): Promise<Fate> => {
      await owner.remove(solo);
      await take(solo, 'w2', other);
      return 'passes';
    };
    relay.next('multi', '/closed', thenOnRead(thenOnRead(replace)));
    const result = await release(seen);
    expect(result).toMatchObject({ outcome: 'changed-hands' });
    expect(result.outcome === 'changed-hands' && result.now).toMatch(
      /version was raised to 1; its original data was restored/,
    );
    expect(await other.read(solo)).toMatchObject({ data: 'w2', version: 2 });
    expect(relay.count('delete')).toBe(0);
  });

  test('is preserved if replaced during the write, and the overwrite is reported', async () => {
    for (const data of ['w1', 'w2']) {
      await take(solo);
      const seen = await look(solo);
      relay.next('setData', solo, async () => {
        await owner.remove(solo);
        await take(solo, data, other);
        return 'passes';
      });
      const result = await release(seen);
      expect(result).toMatchObject({ outcome: 'changed-hands' });
      expect(result.outcome === 'changed-hands' && result.now).toContain(
        'overwritten and could not be restored',
      );
      expect(await other.read(solo)).toMatchObject({ version: 1 });
      await other.remove(solo);
    }
    expect(relay.count('delete')).toBe(0);
  });

  test('is preserved if replaced between the write and the delete', async () => {
    await take(solo);
    const seen = await look(solo);
    relay.next('delete', solo, async () => {
      await owner.remove(solo);
      await take(solo, 'w2', other);
      return 'passes';
    });
    expect(await release(seen)).toMatchObject({ outcome: 'changed-hands' });
    expect(await other.read(solo)).toMatchObject({ data: 'w2', version: 0 });
  });

  test('is refused if its parent was recreated', async () => {
    await take('/locks/p/lock-0000000000');
    const seen = await look('/locks/p');
    await owner.removeTree('/locks/p');
    await take('/locks/p/lock-0000000000', 'w2', other);
    const result = await release(seen);
    expect(result).toMatchObject({ outcome: 'refused', reply: 'nothing was sent' });
    expect(result.outcome === 'refused' && result.reason).toContain('parent znode was recreated');
    expect(await other.read('/locks/p/lock-0000000000')).toMatchObject({ data: 'w2', version: 0 });
  });
});

describe('lost messages', () => {
  test('a lost delete reply gives an unknown outcome and no retry', async () => {
    await take(unique);
    const seen = await look('/locks/a');
    relay.next('delete', unique, () => Promise.resolve('reply-lost'));
    const result = await release(seen, 1_000);
    expect(result).toMatchObject({ outcome: 'unknown' });
    expect(result.outcome === 'unknown' && result.reason).toContain('unknown whether this release');
    expect(await owner.read(unique)).toBeUndefined();
    expect(relay.count('delete')).toBe(1);
  });

  test('a lost delete request gives an unknown outcome and no retry', async () => {
    await take(unique);
    const seen = await look('/locks/a');
    relay.next('delete', unique, () => Promise.resolve('request-lost'));
    const result = await release(seen, 1_000);
    expect(result).toMatchObject({ outcome: 'unknown' });
    expect(result.outcome === 'unknown' && result.reason).toContain('still exists');
    expect(await owner.read(unique)).toBeDefined();
    expect(relay.count('delete')).toBe(1);
  });

  test('a lost reply to the guarded delete gives an unknown outcome and no retry', async () => {
    await take('/solo-lock');
    const seen = await look('/solo-lock');
    relay.next('multi', '/solo-lock', () => Promise.resolve('reply-lost'));
    expect(await release(seen, 1_000)).toMatchObject({ outcome: 'unknown' });
    expect(await owner.read('/solo-lock')).toBeUndefined();
    expect([relay.count('setData'), relay.count('delete')]).toEqual([0, 0]);
  });
});

describe('refused releases', () => {
  test('a node that the account cannot write is released by the guarded delete', async () => {
    const app = await RawZooKeeper.open(lab.target, {
      auth: 'app:pw',
      acl: aclOf('app:pw', 'world-reads'),
    });
    await owner.makePath('/locks/w');
    await take('/locks/w/lock-0000000000', 'w1', app);
    const seen = await look('/locks/w');
    expect(await backend.preflight(seen, {}, forever)).toEqual({ result: 'ok' });
    expect(await release(seen)).toMatchObject({ outcome: 'released' });
    expect([relay.count('setData'), relay.count('delete')]).toEqual([0, 0]);
    await app.close();
  });

  test('reports the raised version if DELETE permission is missing', async () => {
    const app = await RawZooKeeper.open(lab.target, {
      auth: 'app:pw',
      acl: aclOf('app:pw', 'world-reads'),
    });
    await owner.makePath('/locks');
    await app.create('/locks/d', '');
    const open = await RawZooKeeper.open(lab.target, { auth: 'app:pw' });
    await take('/locks/d/lock-0000000000', 'w1', open);
    const result = await release(await look('/locks/d'));
    expect(result).toMatchObject({ outcome: 'refused' });
    expect(result.outcome === 'refused' && result.reason).toMatch(
      /cannot delete below its parent; version raised to 16, nothing was deleted/,
    );
    await open.remove('/locks/d/lock-0000000000');
    await app.remove('/locks/d');
    await app.close();
    await open.close();
  });

  test('refuses a lock node with children', async () => {
    await owner.makePath('/locks/c/lock-0000000000/below');
    const result = await release(await look('/locks/c'));
    expect(result).toMatchObject({ outcome: 'refused', reply: 'nothing was sent' });
    expect(result.outcome === 'refused' && result.reason).toContain('1 children');
    expect(await owner.read('/locks/c/lock-0000000000/below')).toBeDefined();
  });

  test('refuses a hold, ending the session, and a fence floor', async () => {
    await take(unique);
    const seen = await look('/locks/a');
    const hold = { owner: parseText('me'), ttlMs: 60_000 };
    for (const how of [{ hold }, { endSession: true }, { fenceFloor: parseText('/floor') }]) {
      const { possible, fenceFloor } = backend.preview(seen, how);
      expect(fenceFloor ?? possible).toMatchObject({ can: false });
      const result = await backend.release(seen, { ...how, timeoutMs: 1_000 }, forever);
      expect(result).toMatchObject({ outcome: 'refused', reply: 'nothing was sent' });
    }
    const { capabilities } = await backend.probe(forever);
    expect([capabilities.hold.can, capabilities.endSession.can]).toEqual([false, false]);
  });
});

describe('holder selection', () => {
  test('a waiter cannot be released, and its expect token changes when it becomes the holder', async () => {
    await take(unique);
    const next = `/locks/a/${guid}lock-0000000001`;
    await take(next, 'w2', other);
    const waiting = await look(next);
    expect(backend.preview(waiting, {}).possible).toMatchObject({ can: false });
    expect(await release(waiting)).toMatchObject({ outcome: 'refused', reply: 'nothing was sent' });
    await owner.remove(unique);
    const holding = await look(next);
    expect(holding.identity?.expect).not.toBe(waiting.identity?.expect);
    expect(backend.preview(holding, {}).possible).toEqual({ can: true });
    expect(await other.read(next)).toBeDefined();
  });

  test('selects one of several readers by path and reports its session as the lease', async () => {
    const paths = ['0', '1'].map((n) => `/locks/rw/${guid}__READ__000000000${n}`);
    await take(paths[0] ?? '', 'r1');
    await take(paths[1] ?? '', 'r2', other);
    const seen = await look(paths[1] ?? '');
    expect(seen).toMatchObject({
      ref: { name: paths[1] },
      partOf: { name: '/locks/rw' },
      lease: { kind: 'session', sessionId: `0x${other.sessionId.toString(16)}` },
      fence: { token: (await other.read(paths[1] ?? ''))?.czxid },
    });
    const preview = backend.preview(seen, {});
    expect(preview.next).toEqual({ kind: 'known', value: 'nobody' });
    expect(preview.warnings.join(' ')).toContain('other holders stay (1)');
    expect(await release(seen)).toMatchObject({ outcome: 'released' });
    expect(await owner.read(paths[0] ?? '')).toBeDefined();
    expect(await other.read(paths[1] ?? '')).toBeUndefined();
  });

  test('names the next waiter and warns if it has no watch; its fencing token is greater', async () => {
    await take(unique);
    const [second, third] = ['1', '2'].map((n) => `/locks/a/${guid}lock-000000000${n}`);
    await take(second ?? '', 'w2', other);
    await take(third ?? '', 'w3', other);
    const stranded = await look('/locks/a');
    expect(stranded.notes.filter(({ code }) => code === 'stranded-waiter')).toHaveLength(2);
    expect(backend.preview(stranded, {}).warnings.join(' ')).toContain('the next waiter');
    await other.watch(unique);
    await other.watch(second ?? '');
    const seen = await look('/locks/a');
    expect(seen.notes.filter(({ code }) => code === 'stranded-waiter')).toEqual([]);
    const preview = backend.preview(seen, {});
    expect(valueOf(preview.next)).toMatchObject({ owner: 'w2' });
    expect(preview.warnings.join(' ')).not.toContain('has no watch');
    expect(preview).toMatchObject({ raisesFence: undefined, wakes: [], alsoFalls: { value: [] } });
    expect(await release(seen)).toMatchObject({ outcome: 'released' });
    const [before, after] = [seen.fence, (await look('/locks/a')).fence];
    if (before.kind !== 'token' || after.kind !== 'token') throw new Error('both have a fence');
    expect(after.token).toBeGreaterThan(before.token);
  });

  test("reports the other nodes of the holder's session", async () => {
    await take(unique);
    await take('/members/node-1');
    const { lease } = await look('/locks/a');
    expect(lease.kind === 'session' && lease.shared).toEqual({
      kind: 'known',
      value: ['/members/node-1'],
    });
    expect(backend.preview(await look('/locks/a'), { endSession: true }).alsoFalls).toEqual({
      kind: 'known',
      value: ['/members/node-1'],
    });
  });
});
