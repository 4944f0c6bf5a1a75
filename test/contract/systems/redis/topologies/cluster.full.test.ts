/** The backend contract and slot handling on Redis Cluster. */
import { Cluster as RawCluster, Redis } from 'ioredis';
import { beforeAll, describe, expect, test } from 'vitest';
import { slotOf } from '../../../../../src/systems/redis/client/hash-slot.ts';
import { isSameCluster } from '../../../../../src/locks/model/cluster-id.ts';
import { valueOf } from '../../../../../src/base/domain/known.ts';
import { parseText, stringToText, type Text } from '../../../../../src/base/domain/text.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { until } from '../../../../helpers/until.ts';
import { describeBackend } from '../../../locks/backend/backend.contract.ts';
import { collect, everyLock, forever, type Seeder } from '../../../locks/backend/subject.ts';
import { openTarget, plainSeeder } from '../redis-seeder.ts';

const lab = useLab({ system: 'redis-cluster' });

const ports = (): readonly number[] => lab.lab.servers.map(({ port }) => port);
const node = (index: number): Redis => new Redis({ host: '127.0.0.1', port: ports()[index] ?? 0 });

function rawCluster(): RawCluster {
  const raw = new RawCluster(ports().map((port) => ({ host: '127.0.0.1', port })));
  // Connection errors are expected because the tests kill nodes.
  raw.on('error', () => undefined);
  return raw;
}

function seeder(): Seeder {
  return plainSeeder(rawCluster());
}

beforeAll(async () => {
  for (const index of ports().keys()) {
    const raw = node(index);
    const rule = ['+@read', '+cluster|slots', '+cluster|info'];
    await raw.call('ACL', 'SETUSER', 'reader', 'on', '>pw', '~*', '&*', ...rule);
    await raw.call('ACL', 'SETUSER', 'blind', 'on', '>pw', '~*', '&*', '+@read');
    await raw.quit();
  }
});

describeBackend('Redis Cluster', {
  facts: {
    names: 'any-bytes',
    holderIs: 'owner-value',
    lease: 'ttl',
    hold: 'replaces',
    history: 'present-holder',
    fence: 'none',
    whenFree: 'gone',
    readOnlyAccount: 'refused',
  },
  open: () => openTarget(lab.target),
  openAt: (port) => openTarget(`redis+cluster://127.0.0.1:${port}`),
  async openThrough(through) {
    const ways = await Promise.all(
      ports().map(async (port) => `nat=127.0.0.1:${port}~127.0.0.1:${await through(port)}`),
    );
    return openTarget(`${lab.target}?${ways.join('&')}`);
  },
  openReadOnly: () => openTarget(lab.target.replace('://', '://reader:pw@')),
  seed: () => Promise.resolve(seeder()),
  pattern: (beginning) => parseText(`contract:${beginning}*`),
});

/** Returns a name that hashes to the given primary (0, 1 or 2). */
function nameOn(primary: number, word: string): Text {
  for (let number = 0; ; number += 1) {
    const name = stringToText(`${word}-${number}:lock`);
    if (Math.floor((slotOf(name) * 3) / 16_384) === primary) return name;
  }
}

describe('a lock in a cluster', () => {
  test('is shown with its slot and the node that serves it', async () => {
    const raw = seeder();
    const backend = await openTarget(lab.target);
    for (const primary of [0, 1, 2]) {
      const name = nameOn(primary, 'placed');
      const grant = await raw.take(name, `owner-${primary}`, 60_000);
      const seen = await backend.inspect(grant.ref, forever);
      expect(seen?.server).toMatchObject({
        endpoint: `127.0.0.1:${ports()[primary]}`,
        slot: slotOf(name),
        doubts: [],
      });
    }
    const listed = await collect(
      backend.list({ ...everyLock, pattern: parseText('placed-*') }, forever).locks,
    );
    expect(listed.map(({ server }) => server.endpoint).sort()).toEqual(
      ports()
        .slice(0, 3)
        .map((port) => `127.0.0.1:${port}`)
        .sort(),
    );
    await backend.close();
    await raw.close();
  });

  test('is found during a slot migration and released on the new node', async () => {
    const name = nameOn(0, 'moving');
    const slot = slotOf(name);
    const [source, goal] = [node(0), node(1)];
    const [sourceId, goalId] = [
      String(await source.call('CLUSTER', 'MYID')),
      String(await goal.call('CLUSTER', 'MYID')),
    ];
    const raw = seeder();
    const grant = await raw.take(name, 'owner-1', 60_000);
    await goal.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', sourceId);
    await source.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', goalId);
    await source.call('MIGRATE', '127.0.0.1', String(ports()[1]), name, '0', '5000');
    const backend = await openTarget(lab.target);
    const seen = await backend.inspect(grant.ref, forever);
    expect(seen?.holders).toMatchObject({ value: [{ owner: 'owner-1' }] });
    const listed = await collect(
      backend.list({ ...everyLock, pattern: parseText('moving-*') }, forever).locks,
    );
    expect(listed.map(({ ref }) => ref.name)).toEqual([name]);
    for (const one of [source, goal]) await one.call('CLUSTER', 'SETSLOT', slot, 'NODE', goalId);
    if (seen === undefined) throw new Error('it was seen above');
    const stale = await backend.release(seen, { timeoutMs: 5_000 }, forever);
    expect(stale).toMatchObject({
      outcome: 'refused',
      reason: expect.stringContaining('replaced') as string,
    });
    const now = await backend.inspect(grant.ref, forever);
    expect(now?.server.endpoint).toBe(`127.0.0.1:${ports()[1]}`);
    if (now === undefined) throw new Error('it is still there');
    expect(await backend.release(now, { timeoutMs: 5_000 }, forever)).toMatchObject({
      outcome: 'released',
    });
    await backend.close();
    await raw.close();
    source.disconnect();
    goal.disconnect();
  });

  test('is flagged and cannot be released if its queue is in another slot', async () => {
    const raw = rawCluster();
    const owner = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';
    // Redisson adds no braces to a name that contains one, so the queue and lock share no hash tag.
    await raw.hset('{split', owner, '1');
    await raw.pexpire('{split', 60_000);
    await raw.rpush('redisson_lock_queue:{split', '0f9e8d7c-6b5a-4938-8271-605f4e3d2c1b:7');
    await raw.set('redisson_lock_token:{split', '7');
    const backend = await openTarget(lab.target);
    const seen = await backend.inspect({ name: stringToText('{split') }, forever);
    expect(seen?.notes.map(({ code }) => code)).toContain('split-slots');
    if (seen === undefined) throw new Error('it was just taken');
    expect(backend.preview(seen, {}).possible).toMatchObject({
      can: false,
      reason: expect.stringContaining('another hash slot') as string,
    });
    await backend.close();
    await raw.quit();
  });
});

describe('a cluster', () => {
  test('warns of an incomplete listing when a single node is the target', async () => {
    const backend = await openTarget(`redis://127.0.0.1:${ports()[0]}`);
    const listing = backend.list({ ...everyLock, pattern: parseText('nothing*') }, forever);
    expect(await collect(listing.locks)).toEqual([]);
    expect(listing.tally.server?.doubts).toEqual([
      expect.stringContaining(`use redis+cluster://127.0.0.1:${ports()[0]}`),
    ]);
    await backend.close();
  });

  test('reports its size, its health and an ID that survives a failover', async () => {
    const backend = await openTarget(lab.target);
    const probe = await backend.probe(forever);
    expect(probe).toMatchObject({
      topology: { value: 'cluster of 3 primaries, 3 replicas' },
      healthy: { value: { can: true } },
    });
    const replica = node(3);
    await replica.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
    await until('the replica is a primary', async () =>
      String(await replica.call('ROLE')).startsWith('master'),
    );
    await until('the cluster is healthy', async () => {
      const now = await backend.probe(forever);
      return (
        now.healthy.kind === 'known' && now.healthy.value.can && now.clusterId.kind === 'known'
      );
    });
    const after = await backend.probe(forever);
    expect(isSameCluster(valueOf(probe.clusterId), valueOf(after.clusterId))).toBe(true);
    replica.disconnect();
    await backend.close();
  });

  test('requires a new snapshot before release if the primary changed', async () => {
    const raw = seeder();
    const grant = await raw.take(nameOn(1, 'replaced'), 'owner-1', 60_000);
    const backend = await openTarget(lab.target);
    const seen = await backend.inspect(grant.ref, forever);
    if (seen === undefined) throw new Error('it was just taken');
    const replica = node(4);
    // Without FORCE, the replica first catches up with the primary.
    await replica.call('CLUSTER', 'FAILOVER');
    await until('the replica is a primary', async () =>
      String(await replica.call('ROLE')).startsWith('master'),
    );
    expect(await backend.release(seen, { timeoutMs: 5_000 }, forever)).toMatchObject({
      outcome: 'refused',
      reason: expect.stringMatching(
        /replaced|has become a replica|the lock's hash slot has moved to another cluster node;/,
      ) as string,
    });
    expect(await raw.isThere(grant)).toBe(true);
    const again = await until('the new primary has it', async () => {
      const now = await backend.inspect(grant.ref, forever);
      return now?.server.endpoint === `127.0.0.1:${ports()[4]}` && now;
    });
    expect(await backend.release(again, { timeoutMs: 5_000 }, forever)).toMatchObject({
      outcome: 'released',
    });
    replica.disconnect();
    await backend.close();
    await raw.close();
  });

  test('rejects an account without permission for CLUSTER SLOTS', async () => {
    const backend = await openTarget(lab.target.replace('://', '://blind:pw@'));
    await expect(collect(backend.list(everyLock, forever).locks)).rejects.toMatchObject({
      exitCode: 4,
      code: 'permission-denied',
      hint: expect.stringContaining('+cluster|slots') as string,
    });
    await backend.close();
  });
});

// These two tests must run last because they kill lab servers.
test('losing a replica neither changes the cluster identity nor blocks a release', async () => {
  const raw = seeder();
  const grant = await raw.take(nameOn(0, 'watched'), 'owner-1', 60_000);
  const backend = await openTarget(lab.target);
  const [before, seen] = [await backend.probe(forever), await backend.inspect(grant.ref, forever)];
  if (seen === undefined) throw new Error('it was just taken');
  await lab.lab.kill('node-6');
  const after = await until('the nodes leave the replica out', async () => {
    const now = await backend.probe(forever);
    return valueOf(now.topology) === 'cluster of 3 primaries, 2 replicas' && now;
  });
  expect(isSameCluster(valueOf(before.clusterId), valueOf(after.clusterId))).toBe(true);
  expect(await backend.release(seen, { timeoutMs: 5_000 }, forever)).toMatchObject({
    outcome: 'released',
  });
  await backend.close();
  await raw.close();
});

test('with a shard down, lists the other shards and reports the missing one', async () => {
  const raw = seeder();
  const names = [0, 1, 2].map((primary) => nameOn(primary, 'shard'));
  for (const name of names) await raw.take(name, 'owner-1', 120_000);
  await raw.close();
  const backend = await openTarget(lab.target);
  await backend.probe(forever);
  await lab.lab.kill('node-3');
  const listing = backend.list({ ...everyLock, pattern: parseText('shard-*') }, forever);
  const listed = await collect(listing.locks);
  expect(listing.tally.holes).toEqual([expect.stringContaining(`127.0.0.1:${ports()[2]}`)]);
  expect(listed.map(({ ref }) => ref.name).sort()).toEqual(names.slice(0, 2).sort());
  await backend.close();
});
