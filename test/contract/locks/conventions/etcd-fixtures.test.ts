/**
 * Seeds etcd with the records that real libraries write, then checks each fixture's expectations
 * through the adapter's inspect and list.
 */
import type { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { Backend } from '../../../../src/locks/backend.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../backend/subject.ts';
import { grantLease, hex, openTarget, rawEtcd, seedEtcd } from '../../systems/etcd/etcd-seeder.ts';
import { formatGuard } from '../../on-call/release/dialogue-plan.ts';
import { checkExpectation, readFixtures, type Fixture } from './fixture.ts';
import { operatorHoldPrefix } from '../../../../src/locks/model/release.ts';

const stepSchema = z.array(z.string()).min(1);
const fixtures = readFixtures('etcd', stepSchema);

const lab = useLab({ system: 'etcd' });
let raw: Etcd3;
let backend: Backend;

beforeAll(async () => {
  raw = rawEtcd(lab.target);
  backend = await openTarget(lab.target);
});
beforeEach(() => seed([]));
afterAll(async () => {
  await backend.close();
  raw.close();
});

async function put(key: string, value: string, lease?: string): Promise<void> {
  await raw.kv.put({
    key: Buffer.from(key),
    value: Buffer.from(value),
    ...(lease === undefined ? {} : { lease }),
  });
}

const seed = (setup: readonly (readonly string[])[]): Promise<void> => seedEtcd(raw, setup);

async function look(name: string): Promise<LockDetail> {
  const lock = await backend.inspect({ name: parseText(name) }, forever);
  if (lock === undefined) throw new Error(`${name} is not there`);
  return lock;
}

/** Returns the create revision of the fixture's `fence_source` key. */
async function fenceOf({ fence_source: source }: Fixture<unknown>): Promise<bigint> {
  const key = /^create_revision\((.+)\)$/.exec(source ?? '')?.[1] ?? '';
  const [found] = (await raw.kv.range({ key: Buffer.from(key) })).kvs;
  return BigInt(found?.create_revision ?? 0);
}

describe.each(fixtures)('%s', (_, fixture) => {
  test("is decoded by its library's convention, with the server-assigned fencing token", async () => {
    await seed(fixture.setup);
    const lock = await look(fixture.expect.name);
    checkExpectation(lock, fixture.expect);
    const { convention, candidates, released } = fixture.recognised;
    expect(lock.recognition).toMatchObject({ convention, candidates, forced: false });
    expect(lock.fence).toMatchObject({ kind: 'token', token: await fenceOf(fixture) });
    expect(backend.preview(lock, {}).possible.can).toBe(released);
  });

  test('is the only row of a listing', async () => {
    await seed(fixture.setup);
    const rows = await collect(backend.list({ ...everyLock, all: true }, forever).locks);
    const [row] = rows;
    expect(rows).toHaveLength(1);
    if (row !== undefined) checkExpectation(row, fixture.expect);
  });
});

test('a trailing slash names a separate lock and adds a note', async () => {
  const lease = await grantLease(raw, 60);
  for (const name of ['jobs', 'jobs/']) {
    await put(`${name}/${hex(lease)}`, '', lease);
  }
  const rows = await collect(backend.list(everyLock, forever).locks);
  expect(rows.map(({ ref }) => String(ref.name)).sort()).toEqual(['jobs', 'jobs/']);
  const codes = (lock: LockDetail): readonly string[] => lock.notes.map(({ code }) => code);
  expect(codes(await look('jobs/'))).toContain('trailing-slash');
  expect(codes(await look('jobs'))).not.toContain('trailing-slash');
});

test("an election's owner is its proposal, and a new proposal keeps the fencing token", async () => {
  const lease = await grantLease(raw, 60);
  const key = `election/x/${hex(lease)}`;
  await put(key, 'candidate-1', lease);
  const before = await look('election/x');
  await put(key, 'candidate-2', lease);
  const after = await look('election/x');
  expect(after).toMatchObject({
    recognition: { convention: 'etcd-election' },
    holders: { value: [{ owner: 'candidate-2' }] },
    fence: before.fence,
  });
  expect(after.notes.map(({ code }) => code)).toEqual(['owner-not-unique']);
});

test("Patroni's optime/leader key is not a lock", async () => {
  await put('/service/pg-main/optime/leader', '67110256');
  const rows = await collect(backend.list(everyLock, forever).locks);
  expect(rows.map(({ recognition }) => recognition.convention)).toEqual([]);
});

describe('lease ids in key names', () => {
  const listed = async (): Promise<string[]> =>
    (await collect(backend.list(everyLock, forever).locks)).map(({ ref }) => ref.name);

  test.each<[string, (lease: string) => string, bigint[]?]>([
    ['decimal', (lease) => lease],
    ['padded decimal', (lease) => lease.padStart(20, '0')],
    ['upper-case hex', (lease) => `0x${hex(lease).toUpperCase()}`],
    ['labeled', (lease) => `session-${hex(lease)}`],
    ['short labeled', (lease) => `session-${hex(lease)}`, [0x7a2e4c91b3d05n, 0x7a2e4c91b3d07n]],
  ])('%s ids form one queue, through a hold and a release', async (_, spell, ids = [0n, 0n]) => {
    const leases = await Promise.all(ids.map((id) => grantLease(raw, 60, String(id))));
    for (const [at, lease] of leases.entries())
      await put(`/shard/${spell(lease)}`, `w${at}`, lease);
    expect(await listed()).toEqual(['/shard']);
    const lock = await look(`/shard/${spell(leases[1] ?? '')}`);
    const waiters = { list: [{ owner: 'w1' }] };
    expect(lock).toMatchObject({ holders: { value: [{ owner: 'w0' }] }, waiters });

    const hold = { owner: parseText(`${operatorHoldPrefix}test`), ttlMs: 60_000 };
    await backend.release(await look('/shard'), { timeoutMs: 5_000, hold }, forever);
    const held = await look('/shard');
    expect(held).toMatchObject({ holders: { value: [{ owner: hold.owner }] }, waiters });
    await backend.release(held, { timeoutMs: 5_000 }, forever);
    expect(Object.values(await raw.getAll().strings())).toEqual(['w1']);
  });

  test('service registrations are not listed', async () => {
    const lease = await grantLease(raw, 60);
    await put(`user.rpc/${lease}`, '10.0.0.7:8080', lease);
    await put(`/api/${lease}`, '{"Addr":"10.0.0.7:8080"}', lease);
    await put(`/services/mail/${lease}`, 'mail-1', lease);
    expect(await listed()).toEqual([]);
  });

  test('locks named after long numeric ids stay separate', async () => {
    const keys = ['1541815603606036480', '202612250001', '202612250002'].map(
      (id) => `/locks/${id}`,
    );
    for (const key of keys) await put(key, 'worker-1', await grantLease(raw, 60));
    expect(await listed()).toEqual(keys);
  });
});

test.each([
  ['python-etcd3', 'refused'],
  ['etcd3-lock', 'refused'],
  ['shedlock-etcd', 'refused'],
  ['plain', 'ok'],
])('--convention %s for a key of configuration is %s', async (convention, state) => {
  await put('/config/db', 'postgres://db');
  expect(await formatGuard(backend, '/config/db', convention)).toBe(`hard ${state}`);
});

test('a leader key in another namespace is Patroni’s only beside its initialize key', async () => {
  const conventions = async (): Promise<string[]> => {
    const rows = await collect(backend.list(everyLock, forever).locks);
    return [...rows, await look('/x/y/leader')].map(({ recognition }) => recognition.convention);
  };
  await put('/x/y/leader', 'node-1', await grantLease(raw, 60));
  expect(await conventions()).toEqual(['plain', 'plain']);
  await put('/x/y/initialize', '7301234567890123456');
  expect(await conventions()).toEqual(['patroni', 'patroni']);
});
