/** Redlock with servers that are unresponsive, slow, or hold another owner's record. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openServiceProxies } from '../../../../src/scenario-run/workers/open-proxy.ts';
import type { WorkerProxy } from '../../../../src/chaos/proxy/proxy.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import type { LockClient, LockObserver } from '../../../../src/chaos/protocol/protocol.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { groupOf, type ProxyGroup } from '../../scenario-run/proxy-group.ts';
import { rawRedis } from './redis-seeder.ts';
import { parseTarget, openProtocol } from '../../../../src/systems/registry.ts';

const lab = useLab({ system: 'redlock' });
const lock = 'fp-test-majority/expire-order';
const request = { lock, owner: stringToText('a'), leaseMs: 30_000, waitMs: 0 };

let client: LockClient;
let observer: LockObserver;
let proxies: readonly WorkerProxy[];

beforeEach(async () => {
  const target = parseTarget(lab.target);
  const protocol = await openProtocol('redlock-fenced', target.kind);
  const opened = await openServiceProxies('A', target, protocol.wire);
  proxies = opened.proxies;
  const context = { requestTimeoutMs: 1500, clientName: 'fencepost-test', mutation: undefined };
  client = await protocol.connect({ ...context, target: parseTarget(opened.url) });
  observer = await protocol.observe({ ...context, target });
});
afterEach(async () => {
  await observer.cleanUp('fp-test-');
  await observer.close();
  await client.close();
  await Promise.all(proxies.map((proxy) => proxy.close()));
});

/** Returns the proxies for these server indexes. */
function to(...servers: readonly number[]): ProxyGroup {
  return groupOf(proxies.filter((_, index) => servers.includes(index)));
}

async function put(owner: string, ...servers: readonly number[]): Promise<void> {
  for (const index of servers) {
    const raw = rawRedis(`redis://127.0.0.1:${lab.lab.servers[index]?.port ?? 0}`);
    await raw.set(lock, owner, 'PX', 30_000);
    raw.disconnect();
  }
}

test('acquires, renews and releases with two of five servers unresponsive', async () => {
  to(3, 4).cut('both');
  const taken = await client.acquire(request);
  if (taken.outcome !== 'ok') throw new Error(taken.code);
  expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: 'a' });
  expect(await client.renew(lock, taken.grant, 30_000)).toMatchObject({ outcome: 'ok' });
  expect(await client.release(lock, taken.grant)).toMatchObject({ outcome: 'ok' });
  expect(await observer.state(lock)).toEqual({ kind: 'absent' });
});

test('rolls back a partial acquisition with three of five servers unresponsive', async () => {
  to(2, 3, 4).cut('to-server');
  expect(await client.acquire(request)).toMatchObject({
    outcome: 'unknown',
    code: 'majority-unknown',
    detail: '2 of 5 servers granted it, 3 are needed; 3 may have it after the clean-up',
  });
  expect(await observer.state(lock)).toEqual({ kind: 'absent' });
});

test('reports the lock as lost if a renewal reaches only a minority', async () => {
  const taken = await client.acquire(request);
  if (taken.outcome !== 'ok') throw new Error(taken.code);
  const told: string[] = [];
  client.onLost((_, reason) => told.push(reason));
  to(0, 1, 2).cut('to-server');
  const renewal = await client.renew(lock, taken.grant, 60_000);
  expect(renewal).toMatchObject({ outcome: 'unknown', code: 'majority-unknown' });
  expect(told).toEqual(['the renewal reached 2 of 5 servers']);
});

test('subtracts acquisition time from the validity period', async () => {
  to(0, 1, 2, 3, 4).delay('to-worker', 250);
  const reply = await client.acquire({ ...request, leaseMs: 200 });
  expect(reply).toMatchObject({ outcome: 'fail', code: 'no-validity' });
  to(0, 1, 2, 3, 4).delay('to-worker', 0);
  // The clock drift allowance is 1% plus 2 ms. A busy machine may inflate the measurement.
  await until('a validity shorter than the lease by the drift', async () => {
    const startNs = process.hrtime.bigint();
    const taken = await client.acquire({ ...request, leaseMs: 1000 });
    if (taken.outcome !== 'ok') return false;
    await client.release(request.lock, taken.grant);
    return Number(taken.grant.validUntilNs - startNs) / 1e6 < 1000 - 10 - 2 + 5;
  });
});

test('reports a split between other owners and leaves their records unchanged', async () => {
  await put('x', 0, 1);
  await put('y', 2, 3);
  const split = { kind: 'absent', partial: 'split: x on 2, y on 2 of 5 servers' };
  expect(await observer.state(lock)).toEqual(split);
  expect(await client.acquire(request)).toMatchObject({ outcome: 'fail', code: 'busy' });
  expect(await observer.state(lock)).toEqual(split);
  await put('x', 2);
  expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: 'x' });
});

test('a fenced acquisition fails without the first server, which issues the token', async () => {
  to(0).cut('both');
  expect(await client.acquire(request)).toMatchObject({ outcome: 'fail', code: 'no-fence' });
  expect(await observer.state(lock)).toEqual({ kind: 'absent' });
});
