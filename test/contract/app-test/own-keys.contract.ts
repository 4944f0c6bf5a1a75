/** A test restores the keys that it has created on a live lock service, and no others. */
import { Redis, Cluster } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { requireNoOtherClient } from '../../../src/app-test/lock/other-clients.ts';
import { watchedLock } from '../../../src/app-test/own-keys/live-lock.ts';
import { OwnKeys, type OwnKeysRequest } from '../../../src/app-test/own-keys/own-keys.ts';
import { loadFeature } from '../../../src/base/domain/feature.ts';
import type { Endpoint, Target } from '../../../src/base/domain/target.ts';
import { openProxyGroup } from '../../../src/chaos/proxy/proxy-group.ts';
import { openValve } from '../../../src/chaos/proxy/wire.ts';
import { UndoJournal } from '../../../src/chaos/recovery/undo-journal.ts';
import { Undoing } from '../../../src/chaos/recovery/undoing.ts';
import { topologyOfConnection, type LockService } from '../../../src/chaos/services/services.ts';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { attach } from '../../../src/systems/zookeeper/client/attach.ts';
import { ifPresent } from '../../../src/systems/zookeeper/client/errors.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import type { LabHandle } from '../../helpers/servers.ts';
import { rawEtcd } from '../systems/etcd/etcd-seeder.ts';

interface Client {
  set(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<string | undefined>;
  delete(key: string): Promise<unknown>;
}

export function redisAt({ kind, path }: Target, [first, ...rest]: readonly Endpoint[]) {
  const seeds = [{ ...first }, ...rest];
  const options = kind === 'redis-sentinel' ? { sentinels: seeds, name: path } : { ...first };
  const redis = kind === 'redis-cluster' ? new Cluster(seeds) : new Redis(options);
  onTestFinished(() => {
    redis.disconnect();
  });
  return redis;
}

export async function zooKeeperAt(target: Target, [first]: readonly Endpoint[]) {
  const at = parseTarget(`zk://${first?.host}:${first?.port}`);
  const timeouts = { requestedTimeoutMs: 30_000, requestTimeoutMs: 10_000 };
  const connection = await attach({ target: { ...target, endpoints: at.endpoints }, ...timeouts });
  onTestFinished(() => {
    connection.drop('the test ended');
  });
  return connection;
}

export async function clientAt(target: Target, endpoints: readonly Endpoint[]): Promise<Client> {
  if (target.kind === 'etcd') {
    const etcd = rawEtcd(`etcd://${endpoints[0]?.host}:${endpoints[0]?.port}`);
    onTestFinished(() => {
      etcd.close();
    });
    return {
      set: (key, value) => etcd.put(key).value(value).exec(),
      get: async (key) => (await etcd.get(key).string()) ?? undefined,
      delete: (key) => etcd.delete().key(key).exec(),
    };
  }
  if (target.kind === 'zookeeper') {
    const zk = await zooKeeperAt(target, endpoints);
    return {
      set: async (key, value) =>
        (await ifPresent(zk.setData(key, Buffer.from(value), -1))) ??
        zk.create(key, Buffer.from(value), 'persistent'),
      get: async (key) => (await ifPresent(zk.getData(key)))?.data.toString(),
      delete: (key) => zk.remove(key, -1),
    };
  }
  // The last server of a Redlock shows that each has a ledger of its own.
  const redis = redisAt(target, target.kind === 'redlock' ? endpoints.slice(-1) : endpoints);
  return {
    set: (key, value) => redis.set(key, value),
    get: async (key) => (await redis.get(key)) ?? undefined,
    delete: (key) => redis.del(key),
  };
}

let testCount = 0;

/** @returns `proxies` for the requests of the test, and `end`, which ends it */
export async function beginTest(lab: LabHandle, changes: Partial<OwnKeysRequest> = {}) {
  const target = parseTarget(lab.target);
  const system = [...(await appSystems()).values()].find(({ kinds }) =>
    kinds.includes(target.kind),
  );
  if (system === undefined) throw new Error(`no system for ${target.kind}`);
  const [server, wire] = [await system.openLock(target), await loadFeature(system.wire, 'test')];
  const [runId, folder, notes] = [`run-${(testCount += 1)}`, scratchFolder(), [] as string[]];
  const { env = { XDG_STATE_HOME: folder } } = changes;
  const undoing = new Undoing(await UndoJournal.open(env, runId, folder));
  undoing.push('connection', () => server.close());
  const facts = { hasConsent: true, usesOtherServers: false, hasServerFaults: false };
  const onNote = (text: string) => void notes.push(text);
  const request = { target, env, runId, onNote, ...facts, ...changes };
  const keys = await OwnKeys.open(server.keys ?? [], request, undoing);
  const openProxy: LockService['openProxy'] = (valve, routes) =>
    wire({ ...server, endpoint: routes.server }, valve, routes);
  const lock = watchedLock({ ...server, openProxy }, keys);
  const group = await openProxyGroup(topologyOfConnection(lock), openValve, (valve, routes) =>
    lock.openProxy(valve, routes),
  );
  onTestFinished(async () => {
    await Promise.all(group.listeners.map((one) => one.close()));
    await undoing.run();
  });
  const end = async () => {
    expect(await undoing.run()).toEqual([]);
  };
  return { target, keys, lock, notes, env, end, proxies: group.seeds, prefix: `/${runId}` };
}

export function describeOwnKeys(lab: LabHandle): void {
  async function begin(changes?: Partial<OwnKeysRequest>) {
    const test = await beginTest(lab, changes);
    const { target, proxies, prefix } = test;
    const [own, other] = [
      await clientAt(target, proxies),
      await clientAt(target, target.endpoints),
    ];
    // An ID at the end makes a key look like a place in a queue.
    const [a, b, c] = ['a', 'b', 'c'].map((name) => `${prefix}-${name}-0123456789ab`);
    const values = () => Promise.all([a, b, c].map((key) => other.get(key ?? '')));
    return { ...test, own, other, values, a: a ?? '', b: b ?? '', c: c ?? '' };
  }

  describe(`the keys of a test on ${lab.system}`, () => {
    it('return to a snapshot, and are deleted at the end', async () => {
      const { keys, own, values, end, a, b, c } = await begin();
      await Promise.all([own.set(a, 'seed'), own.set(b, 'seed')]);
      const restore = await keys.snapshot();
      for (const value of ['first', 'second']) {
        await Promise.all([own.set(a, value), own.delete(b), own.set(c, value)]);
        expect(await restore?.()).toBe(true);
        expect(await values()).toEqual(['seed', 'seed', undefined]);
      }
      await end();
      expect(await values()).toEqual([undefined, undefined, undefined]);
    });

    it("are no other client's lock, until another client writes them", async () => {
      const { lock, own, other, prefix, a, b, c } = await begin();
      const refusal = async (name: string) => {
        const records = await lock.store.find(name);
        const checks = records.map(async (record) =>
          requireNoOtherClient(lock.store, record, await lock.store.read(record)),
        );
        return Promise.all(checks).then(() => undefined, String);
      };
      await Promise.all([own.set(a, 'ours'), own.set(b, 'ours'), other.set(c, 'theirs')]);
      await other.set(b, 'theirs');
      expect(await refusal(a)).toBeUndefined();
      expect(await refusal(b)).toContain(`${prefix}-b`);
      expect(await refusal(c)).toContain(`${prefix}-c`);
    });

    it('exclude one that existed before, even if the test has replaced it', async () => {
      const { own, other, values, notes, end, a, b } = await begin();
      await Promise.all([other.set(a, 'theirs'), other.set(b, 'theirs')]);
      await Promise.all([own.set(a, 'ours'), own.delete(b)]);
      await own.set(b, 'ours');
      await end();
      expect(await values()).toEqual(['ours', 'ours', undefined]);
      expect(notes).toEqual([expect.stringContaining('existed before')]);
    });

    it('exclude one that another client wrote meanwhile', async () => {
      const { own, other, values, end, a, b, c } = await begin();
      await Promise.all([a, b, c].map((key) => own.set(key, 'same')));
      await Promise.all([other.set(a, 'theirs'), other.set(b, 'theirs'), own.delete(c)]);
      await Promise.all([own.set(b, 'ours'), other.set(c, 'same')]);
      await end();
      expect(await values()).toEqual(['theirs', 'ours', 'same']);
    });

    it('stop the test once a key can no longer be restored', async () => {
      const { keys, own, other, a } = await begin();
      await own.set(a, 'ours');
      await keys.erase();
      await own.set(a, 'ours');
      await other.set(a, 'theirs');
      await keys.erase();
      expect(() => {
        keys.requireRestored();
      }).toThrow('another client has changed it');
      await own.set(a, 'reset by setup');
      keys.requireRestored();
    });

    it('exclude a counter, if its tokens can be stored elsewhere', async () => {
      for (const usesOtherServers of [false, true]) {
        const { own, values, end, a, b } = await begin({ usesOtherServers });
        await Promise.all([own.set(a, '7'), own.set(b, 'text')]);
        await end();
        expect(await values()).toEqual([usesOtherServers ? '7' : undefined, undefined, undefined]);
      }
    });

    it('stay without consent, until a test has it', async () => {
      const { keys, own, other, values, env, end, a, b } = await begin({ hasConsent: false });
      await Promise.all([own.set(a, 'ours'), own.set(b, 'ours')]);
      await keys.erase();
      await end();
      expect(await values()).toEqual(['ours', 'ours', undefined]);
      await other.set(b, 'theirs');
      await begin({ env });
      expect(await values()).toEqual([undefined, 'theirs', undefined]);
    });
  });
}
