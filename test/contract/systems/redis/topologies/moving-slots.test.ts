/** Locks in a migrating slot, whose keys are split between two nodes. */
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { ConventionSet } from '../../../../../src/locks/conventions/convention-set.ts';
import { RecordReader } from '../../../../../src/systems/redis/backend/reader.ts';
import { releaseLock } from '../../../../../src/systems/redis/backend/release/release.ts';
import {
  RedisConnection,
  type Sender,
} from '../../../../../src/systems/redis/client/connection.ts';
import { redisConventions } from '../../../../../src/systems/redis/conventions/built-in.ts';
import { slotOf } from '../../../../../src/systems/redis/client/hash-slot.ts';
import { fencedKeys } from '../../../../../src/systems/redis/conventions/fenced-layout.ts';
import { openServiceProxies } from '../../../../../src/scenario-run/workers/open-proxy.ts';
import type { LockDetail } from '../../../../../src/locks/model/lock.ts';
import { parseText, stringToText } from '../../../../../src/base/domain/text.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { until } from '../../../../helpers/until.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { openTarget, testOptions } from '../redis-seeder.ts';
import { parseTarget, openProtocol } from '../../../../../src/systems/registry.ts';

const lab = useLab({ system: 'redis-cluster' });
const token = '9f31c0a7d2e84b5fa1c6';
const how = { timeoutMs: 5_000 };
const hold = { owner: stringToText('operator-77'), ttlMs: 30_000 };

let nodes: readonly Redis[] = [];
let backend: Backend;

beforeAll(async () => {
  nodes = lab.lab.servers.slice(0, 3).map(({ port }) => new Redis({ host: '127.0.0.1', port }));
  backend = await openTarget(lab.target);
});
afterAll(async () => {
  await backend.close();
  for (const node of nodes) node.disconnect();
});

interface Move {
  readonly from: Redis;
  readonly to: Redis;
  /** Migrates these keys. */
  send(...keys: readonly string[]): Promise<void>;
  /** Assigns the slot to the destination node. */
  end(): Promise<void>;
}

/** Starts migrating the key's slot to the next node. Keys are moved individually. */
async function beginMove(key: string): Promise<Move> {
  const slot = slotOf(stringToText(key));
  const at = Math.floor((slot * 3) / 16_384);
  const [from, to] = [nodes[at], nodes[(at + 1) % 3]];
  if (from === undefined || to === undefined) throw new Error('no such node');
  const [fromId, toId] = [
    String(await from.call('CLUSTER', 'MYID')),
    String(await to.call('CLUSTER', 'MYID')),
  ];
  await to.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', fromId);
  await from.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', toId);
  return {
    from,
    to,
    async send(...keys) {
      for (const one of keys) {
        const port = to.options.port ?? 0;
        expect(await from.call('MIGRATE', '127.0.0.1', port, one, 0, 5_000)).toBe('OK');
      }
    },
    async end() {
      for (const node of [to, from]) await node.call('CLUSTER', 'SETSLOT', slot, 'NODE', toId);
    },
  };
}

/** Runs a command on the destination node, preceded by ASKING. */
async function ahead({ to }: Move, command: string, ...args: readonly string[]): Promise<unknown> {
  const answers = await to.pipeline([['asking'], [command, ...args]]).exec();
  return answers?.[1]?.[1];
}

async function look(name: string): Promise<LockDetail> {
  const seen = await backend.inspect({ name: parseText(name) }, forever);
  if (seen === undefined) throw new Error(`${name} is not there`);
  return seen;
}

async function takeFenced(node: Redis | undefined, name: string): Promise<readonly string[]> {
  const { lock, fence, history } = fencedKeys(name);
  await node?.hset(lock, { owner: 'a', fence: '7', grantedAt: '1', leaseMs: '60000' });
  await node?.pexpire(lock, 60_000);
  await node?.set(fence, '7');
  await node?.xadd(history, '*', 'type', 'grant', 'owner', 'a', 'fence', '7');
  return [lock, fence, history];
}

const homeOf = (key: string): Redis | undefined =>
  nodes[Math.floor((slotOf(stringToText(key)) * 3) / 16_384)];

describe('a plain lock in a migrating slot', () => {
  test('is shown, listed and released on the destination once its key has moved', async () => {
    const name = 'ahead:lock';
    await homeOf(name)?.set(name, token, 'PX', 60_000);
    const move = await beginMove(name);
    await move.send(name);
    const seen = await look(name);
    expect(seen).toMatchObject({ state: 'held', holders: { value: [{ owner: token }] } });
    expect(seen.notes.find(({ code }) => code === 'slot-moving')?.text).toContain(
      `127.0.0.1:${move.to.options.port}`,
    );
    const query = { ...everyLock, pattern: parseText('ahead:*') };
    expect(await collect(backend.list(query, forever).locks)).toHaveLength(1);
    expect(await backend.release(seen, { ...how, hold }, forever)).toMatchObject({
      outcome: 'released',
    });
    expect(await ahead(move, 'get', name)).toBe('operator-77');
    expect(await backend.release(await look(name), how, forever)).toMatchObject({
      outcome: 'released',
    });
    expect(await ahead(move, 'exists', name)).toBe(0);
  });

  test('is not released on a destination that has become a replica', async () => {
    const name = 'demoted:lock';
    await homeOf(name)?.set(name, token, 'PX', 60_000);
    const move = await beginMove(name);
    const seen = await look(name);
    await move.send(name);
    const open = (port: number | undefined) => {
      const connection = new RedisConnection(parseTarget(`redis://127.0.0.1:${port}`), testOptions);
      onTestFinished(() => {
        connection.close();
      });
      return connection;
    };
    const [destination, replica] = [open(move.to.options.port), open(lab.lab.servers.at(-1)?.port)];
    // The reads reach the destination. A failover then comes before the write.
    const sender: Sender = {
      support: destination.support,
      send: async (command, options) => (await sender.sendAll([command], options))[0],
      sendAll: async (commands, options) =>
        (
          await destination.sendAll(
            commands.flatMap((one) => [['ASKING'], one]),
            options,
          )
        ).filter((_, at) => at % 2 === 1),
    };
    const context = {
      connection: open(move.from.options.port),
      conventions: new ConventionSet([], redisConventions),
      reading: { sender, reader: new RecordReader(sender) },
      ahead: () => replica,
    };
    expect(await releaseLock(context, seen, how, forever)).toMatchObject({
      outcome: 'refused',
      reason: expect.stringContaining('has become a replica') as string,
    });
    expect(await ahead(move, 'del', name)).toBe(1);
  });

  test('is released on the source before its key has moved', async () => {
    const name = 'behind:lock';
    await homeOf(name)?.set(name, token, 'PX', 60_000);
    const move = await beginMove(name);
    const seen = await look(name);
    expect(seen.notes.map(({ code }) => code)).not.toContain('slot-moving');
    expect(await backend.release(seen, { ...how, hold }, forever)).toMatchObject({
      outcome: 'released',
    });
    expect(await move.from.get(name)).toBe('operator-77');
    expect(await backend.release(await look(name), how, forever)).toMatchObject({
      outcome: 'released',
    });
    expect(await ahead(move, 'exists', name)).toBe(0);
  });
});

describe('a fenced lock in a migrating slot', () => {
  test('is replaced and released atomically while all its keys are on one node', async () => {
    const name = 'whole';
    const [lock = '', fence = ''] = await takeFenced(homeOf(fencedKeys(name).lock), name);
    const move = await beginMove(lock);
    expect(await backend.release(await look(name), { ...how, hold }, forever)).toMatchObject({
      outcome: 'released',
      fenceRaisedTo: 8n,
    });
    expect(await move.from.hgetall(lock)).toMatchObject({ owner: 'operator-77', fence: '8' });
    expect(await backend.release(await look(name), how, forever)).toMatchObject({
      outcome: 'released',
      fenceRaisedTo: 9n,
    });
    expect(await move.from.get(fence)).toBe('9');
  });

  test('is refused with a reason while its keys are on two nodes', async () => {
    const name = 'torn';
    const keys = await takeFenced(homeOf(fencedKeys(name).lock), name);
    const [lock = '', fence = '', history = ''] = keys;
    const move = await beginMove(lock);
    await move.send(lock);
    const seen = await look(name);
    expect(seen).toMatchObject({ holders: { value: [{ owner: 'a' }] }, fence: { token: 7n } });
    expect(await backend.release(seen, how, forever)).toMatchObject({
      outcome: 'refused',
      reason: expect.stringContaining(
        'is migrating this slot, and its keys are on two nodes',
      ) as string,
      remedy: expect.stringContaining('try again after the migration') as string,
    });
    expect(await ahead(move, 'exists', lock)).toBe(1);
    await move.send(fence, history);
    expect(await backend.release(await look(name), how, forever)).toMatchObject({
      outcome: 'released',
      fenceRaisedTo: 8n,
    });
  });
});

test('a listing is reported as incomplete if a slot moves during it', async () => {
  const name = 'leaving:lock';
  await homeOf(name)?.set(name, token, 'PX', 60_000);
  const query = { ...everyLock, pattern: parseText('leaving:*') };
  const listing = backend.list(query, forever);
  for await (const { ref } of listing.locks) {
    expect(ref.name).toBe(name);
    const move = await beginMove(name);
    await move.send(name);
    await move.end();
  }
  expect(listing.tally.holes).toEqual([expect.stringContaining('slots moved during the listing')]);
  await until('all nodes know of it, and a listing is whole again', async () => {
    const again = backend.list(query, forever);
    expect(await collect(again.locks)).toHaveLength(1);
    return again.tally.holes.length === 0;
  });
});

test('ignores a stale key on a node that no longer owns the slot', async () => {
  const name = 'stale:lock';
  const slot = slotOf(stringToText(name));
  const old = homeOf(name);
  await old?.set(name, token, 'PX', 60_000);
  // Reassign the slot without its keys, as after a lost configuration.
  for (const node of nodes) await node.call('CLUSTER', 'DELSLOTS', slot);
  const other = nodes.find((node) => node !== old);
  await other?.call('CLUSTER', 'ADDSLOTS', slot);
  await other?.call('CLUSTER', 'BUMPEPOCH');
  await until('all nodes know who serves the slot', async () => {
    const states = await Promise.all(nodes.map((node) => node.call('CLUSTER', 'INFO')));
    return states.every((state) => String(state).includes('cluster_state:ok'));
  });
  expect(await old?.call('CLUSTER', 'COUNTKEYSINSLOT', slot)).toBe(1);
  const query = { ...everyLock, pattern: parseText('stale:*') };
  expect(await collect(backend.list(query, forever).locks)).toEqual([]);
  expect(await backend.inspect({ name: parseText(name) }, forever)).toBeUndefined();
});

describe('nodes that announce no address', () => {
  const announceAs = async (what: string) => {
    for (const node of nodes) await node.config('SET', 'cluster-preferred-endpoint-type', what);
  };
  const byName = () => lab.target.replaceAll('127.0.0.1', 'localhost');
  beforeAll(() => announceAs('unknown-endpoint'));
  afterAll(() => announceAs('ip'));

  test('are reached at the host of the current connection', async () => {
    const name = 'nameless:lock';
    await homeOf(name)?.set(name, token, 'PX', 60_000);
    const move = await beginMove(name);
    await move.send(name);
    const own = await openTarget(byName());
    try {
      const seen = await own.inspect({ name: parseText(name) }, forever);
      expect(seen?.server.endpoint).toMatch(/^localhost:/);
      const note = seen?.notes.find(({ code }) => code === 'slot-moving');
      expect(note?.text).toContain(`localhost:${move.to.options.port}`);
    } finally {
      await own.close();
    }
  });

  test('are reached by scenario workers through their proxies', async () => {
    const target = parseTarget(byName());
    const protocol = await openProtocol('redis-set-nx', target.kind);
    const context = { target, requestTimeoutMs: 5_000, clientName: 'fencepost-observer' };
    const servers = (await protocol.servers?.(context)) ?? [];
    expect(new Set(servers.map(({ reachable }) => reachable.host))).toEqual(new Set(['localhost']));
    const { proxies, url } = await openServiceProxies('A', target, protocol.wire, { servers });
    const clientName = 'fencepost-worker';
    const proxied = { ...context, clientName, target: parseTarget(url), mutation: undefined };
    const worker = await protocol.connect(proxied);
    const observer = await protocol.observe(context);
    try {
      const lock = 'nameless:worker';
      const move = await beginMove(lock);
      const request = { lock, owner: stringToText(token), leaseMs: 60_000, waitMs: 0 };
      const taken = await worker.acquire(request);
      if (taken.outcome !== 'ok') throw new Error(JSON.stringify(taken));
      expect(await ahead(move, 'get', lock)).toBe(token);
      await move.end();
      expect(await worker.release(lock, taken.grant)).toEqual({ outcome: 'ok' });
      expect(await move.to.exists(lock)).toBe(0);
      const seen = (await observer.connectionsOf?.(clientName)) ?? [];
      expect(seen).toHaveLength(6);
      const through = new Set(proxies.flatMap((proxy) => [...proxy.upstreamAddresses()]));
      expect(seen.flatMap(({ addresses = ['?'] }) => addresses)).not.toHaveLength(0);
      for (const { addresses = ['?'] } of seen) {
        expect(addresses.filter((address) => !through.has(address))).toEqual([]);
      }
    } finally {
      await worker.close();
      await observer.close();
      await Promise.all(proxies.map((proxy) => proxy.close()));
    }
  });
});
