/**
 * ZooKeeper-specific lock client behavior: watches, loss notification, and the observer's reports
 * of ended and missed grants.
 */
import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openServiceProxies } from '../../../../src/scenario-run/workers/open-proxy.ts';
import { attach } from '../../../../src/systems/zookeeper/client/attach.ts';
import type { LeanConnection } from '../../../../src/systems/zookeeper/client/connection.ts';
import { readWatches } from '../../../../src/systems/zookeeper/client/members.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import {
  contendersOf,
  namePrefix,
} from '../../../../src/systems/zookeeper/protocols/contenders.ts';
import type { LockObserver } from '../../../../src/chaos/protocol/protocol.ts';
import { zooKeeperSequential } from '../../../../src/systems/zookeeper/protocols/sequential.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { take } from '../../chaos/protocol/protocol-stage.ts';
import { openTarget } from './zookeeper-seeder.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

const lab = useLab({ system: 'zookeeper' });
const context = () => ({
  target: parseTarget(lab.target),
  requestTimeoutMs: 1000,
  clientName: 'fencepost-test',
});
const owner = (name: string) => stringToText(`${name}-${randomBytes(4).toString('hex')}`);

test('a missing chroot fails with exit code 4', async () => {
  const target = { ...context().target, path: 'nope' };
  const refused = { code: 'no-chroot', exitCode: 4 };
  const shared = { ...context(), target };
  await expect(
    zooKeeperSequential.connect({ ...shared, mutation: undefined }),
  ).rejects.toMatchObject(refused);
  await expect(zooKeeperSequential.observe(shared)).rejects.toMatchObject(refused);
});

describe('the ZooKeeper queue', () => {
  let observer: LockObserver;
  let lock = '';
  const opened: (() => Promise<void>)[] = [];

  const client = async () => {
    const one = await zooKeeperSequential.connect({ ...context(), mutation: undefined });
    opened.push(() => one.close());
    return { client: one };
  };
  /** Connects a client through a dedicated proxy. */
  const proxied = async (requestTimeoutMs: number) => {
    const { target } = context();
    const { wire } = zooKeeperSequential;
    const { proxies, url } = await openServiceProxies('A', target, wire);
    const one = await zooKeeperSequential.connect({
      ...context(),
      target: parseTarget(url),
      requestTimeoutMs,
      mutation: undefined,
    });
    opened.push(async () => {
      await one.close();
      await Promise.all(proxies.map((proxy) => proxy.close()));
    });
    const [proxy] = proxies;
    if (proxy === undefined) throw new Error('no proxy');
    return { client: one, proxy };
  };
  /** Opens a raw session for operations outside the lock protocol. */
  const stranger = async (): Promise<LeanConnection> => {
    const one = await attach({
      ...context(),
      session: undefined,
      requestedTimeoutMs: 4000,
      lastZxid: 0n,
    });
    opened.push(() => {
      one.drop('the test is over');
      return Promise.resolve();
    });
    return one;
  };

  beforeEach(async () => {
    observer = await zooKeeperSequential.observe(context());
    lock = `fp-test-${randomBytes(6).toString('hex')}/order`;
  });
  afterEach(async () => {
    await Promise.all(opened.splice(0).map((close) => close()));
    await observer.cleanUp(lock.split('/')[0] ?? '');
    await observer.close();
  });

  test('raises a short lease to two ticks', async () => {
    const grant = await take(await client(), lock, owner('a'), 100);
    expect(grant.grantedTtlMs).toBe(1000);
  });

  test('caps a long lease at twenty ticks', async () => {
    const grant = await take(await client(), lock, owner('a'), 60_000);
    expect(grant.grantedTtlMs).toBe(10_000);
  });

  test('each waiter watches only its predecessor', async () => {
    const [a, b, c, reader] = [await client(), await client(), await client(), await stranger()];
    await take(a, lock, owner('a'));
    const queue = async () => {
      const { children } = await reader.getChildren(`/${lock}`);
      return contendersOf(children).map(({ name }) => `/${lock}/${name}`);
    };
    const waiting = [];
    for (const [count, one] of [b, c].entries()) {
      waiting.push(take(one, lock, owner('w'), 4000, 20_000));
      await until('it stands in the queue', async () => (await queue()).length === count + 2);
    }
    const nodes = await queue();
    const sessions: bigint[] = [];
    for (const node of nodes) sessions.push((await reader.getData(node)).stat.ephemeralOwner);
    const [, first, second] = await until('both watch', async () => {
      const watches = valueOf(await readWatches(context().target, 1000));
      const paths = sessions.map((session) => [...(watches?.get(session) ?? [])]);
      return paths.every((one) => one.length > 0) && paths;
    });
    expect(first).toEqual([nodes[0]]);
    expect(second).toEqual([nodes[1]]);
    await Promise.all([a, b, c].map((one) => one.client.close()));
    await Promise.allSettled(waiting);
  });

  test('inspection shows the grant as a mutex with its owner, its waiter and its fence', async () => {
    const [a, b, name] = [await client(), await client(), owner('a')];
    const grant = await take(a, lock, name);
    const waiting = take(b, lock, owner('b'), 4000, 20_000);
    const backend = await openTarget(lab.target);
    try {
      const { signal } = new AbortController();
      const detail = await until('the waiter is listed', async () => {
        const seen = await backend.inspect({ name: parseText(`/${lock}`) }, signal);
        return seen?.waiters.kind === 'exact' && seen.waiters.list.length === 1 && seen;
      });
      expect(detail.recognition).toMatchObject({ convention: 'curator-mutex', confidence: 'high' });
      expect(valueOf(detail.holders)?.map((holder) => holder.owner)).toEqual([name]);
      expect(detail.fence).toMatchObject({ kind: 'token', token: grant.fence });
    } finally {
      await backend.close();
    }
    await a.client.release(lock, grant);
    await waiting;
  });

  test("deleting a holder's node notifies the holder and is observed as removed-early", async () => {
    const [a, other] = [await client(), await stranger()];
    const told: string[] = [];
    a.client.onLost((name) => told.push(name));
    const grant = await take(a, lock, owner('a'));
    await observer.state(lock);
    await other.remove(grant.record, -1);
    await until('the holder is told', () => told.length > 0);
    expect(told).toEqual([lock]);
    expect(await a.client.renew(lock, grant, 4000)).toMatchObject({
      outcome: 'fail',
      code: 'not-owner',
    });
    expect(await observer.end(lock, grant.owner)).toMatchObject({ cause: 'removed-early' });
  });

  test('a holder reports the lock as lost after a full lease without a reply', async () => {
    const a = await proxied(200);
    const told: string[] = [];
    a.client.onLost((_, reason) => told.push(reason));
    const grant = await take(a, lock, owner('a'), 1000);
    a.proxy.cut('both');
    expect(await a.client.renew(lock, grant, 1000)).toMatchObject({ outcome: 'unknown' });
    expect(told).toEqual([]);
    await until('the holder is told', () => told.length > 0);
    expect(told).toEqual(['no answer from the service for 1000 ms']);
    expect(process.hrtime.bigint()).toBeGreaterThan(grant.validUntilNs);
    a.proxy.heal();
    expect(await a.client.renew(lock, grant, 1000)).toMatchObject({ code: 'not-owner' });
  });

  test('the session survives a lost renewal reply', async () => {
    const { client: one, proxy } = await proxied(1000);
    const grant = await take({ client: one }, lock, owner('a'), 6000);
    const lost = proxy.arm({ what: 'reply', action: 'renew', nth: 1 });
    expect(await one.renew(lock, grant, 6000)).toMatchObject({ outcome: 'unknown' });
    expect(await lost.hit).toBeDefined();
    expect(await one.renew(lock, grant, 6000)).toMatchObject({ outcome: 'ok' });
    expect(await observer.state(lock)).toMatchObject({ owner: grant.owner, fence: grant.fence });
  });

  test('the observer distinguishes a closed session from an expired one', async () => {
    const [other, name] = [await stranger(), owner('a')];
    const [top = ''] = lock.split('/');
    await other.create(`/${top}`, Buffer.alloc(0), 'persistent');
    await other.create(`/${lock}`, Buffer.alloc(0), 'persistent');
    const prefix = `/${lock}/${namePrefix(name)}`;
    await other.create(prefix, Buffer.from(name), 'ephemeral-sequential');
    expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: name });
    await other.closeSession();
    expect(await observer.end(lock, name)).toMatchObject({ cause: 'session-ended' });
  });

  test('the observer counts the contenders that came and went between two polls', async () => {
    const [a, other] = [await client(), await stranger()];
    const grant = await take(a, lock, owner('a'));
    await observer.state(lock);
    const name = owner('b');
    const path = `/${lock}/${namePrefix(name)}0000000009`;
    // Pipeline both requests so that the node is deleted before a watcher can read it.
    await Promise.all([other.create(path, Buffer.from(name), 'persistent'), other.remove(path, 0)]);
    const end = await observer.end(lock, name);
    expect(end).toMatchObject({ cause: 'unknown' });
    expect(end.witness).toContain("1 clients joined and left the lock's queue between two polls");
    await a.client.release(lock, grant);
  });
});
