/**
 * Seeds ZooKeeper with the nodes that real libraries write, then checks each fixture's expectations
 * through the adapter's inspect and list.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { Backend } from '../../../../src/locks/backend.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { isCompleteQueue } from '../../../../src/locks/model/holder.ts';
import { useLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../backend/subject.ts';
import { formatGuard, doubts } from '../../on-call/release/dialogue-plan.ts';
import { openTarget, RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';
import { checkExpectation, readFixtures, resolveTime, type Fixture } from './fixture.ts';

const nodeSchema = z.object({
  path: z.string(),
  data: z.string(),
  ephemeral: z.boolean(),
});
type Node = z.output<typeof nodeSchema>;
const fixtures = readFixtures('zookeeper', nodeSchema);

const lab = useLab({ system: 'zookeeper' });
let raw: RawZooKeeper;
let backend: Backend;

beforeAll(async () => {
  raw = await RawZooKeeper.open(lab.target);
  backend = await openTarget(lab.target);
});
beforeEach(() => raw.removeAll());
afterAll(async () => {
  await backend.close();
  await raw.close();
});

async function seed(setup: readonly Node[]): Promise<void> {
  for (const { path, data, ephemeral } of setup) {
    await raw.makePath(path.slice(0, path.lastIndexOf('/')));
    await raw.create(path, resolveTime(data), ephemeral ? 'ephemeral' : 'persistent');
  }
}

async function look(name: string): Promise<LockDetail> {
  const lock = await backend.inspect({ name: parseText(name) }, forever);
  if (lock === undefined) throw new Error(`${name} is not there`);
  return lock;
}

/** Returns the holder's creation zxid, if the convention has a holder. */
async function czxidOfHolder(fixture: Fixture<Node>, lock: LockDetail): Promise<bigint> {
  const record = lock.holders.kind === 'known' ? lock.holders.value[0]?.record : undefined;
  const node = fixture.setup.find(({ path }) => path.endsWith(`/${record ?? ''}`));
  return (await raw.read(node?.path ?? '/'))?.czxid ?? 0n;
}

describe.each(fixtures)('%s', (_, fixture) => {
  test("is decoded by its library's convention, with the holder's czxid as the fencing token", async () => {
    await seed(fixture.setup);
    const lock = await look(fixture.expect.name);
    checkExpectation(lock, fixture.expect);
    const { convention, candidates, released } = fixture.recognised;
    expect(lock.recognition).toMatchObject({ convention, candidates, forced: false });
    if (fixture.expect.owner === null) expect(lock.fence.kind).toBe('none');
    else {
      const token = await czxidOfHolder(fixture, lock);
      expect(lock.fence).toEqual({ kind: 'token', token, source: 'czxid' });
    }
    expect(backend.preview(lock, {}).possible.can).toBe(released);
  });

  test('is the only row of a listing', async () => {
    await seed(fixture.setup);
    const rows = await collect(backend.list({ ...everyLock, all: true }, forever).locks);
    const [row] = rows;
    expect(rows.map(({ ref }) => ref.name)).toEqual([fixture.expect.name]);
    if (row !== undefined) checkExpectation(row, fixture.expect);
  });

  test('is released unless its convention forbids it', async () => {
    await seed(fixture.setup);
    const lock = await look(fixture.expect.name);
    const result = await backend.release(lock, { timeoutMs: 5_000 }, forever);
    const left = await backend.inspect(lock.ref, forever);
    if (!fixture.recognised.released) {
      expect(result.outcome).toBe('refused');
      expect(left?.identity).toEqual(lock.identity);
      return;
    }
    expect(result).toMatchObject({ outcome: 'released' });
    expect(left?.identity?.expect).not.toBe(lock.identity?.expect);
    // The lock's other nodes must remain.
    const gone = await Promise.all(
      fixture.setup.map(async ({ path }) => ((await raw.read(path)) === undefined ? 1 : 0)),
    );
    const deleted = gone.reduce<number>((sum, one) => sum + one, 0);
    expect(deleted).toBe(fixture.recognised.deletes);
  });
});

test('a semaphore is listed once under its path, with the waiters from its internal mutex', async () => {
  const permit = '_c_11111111-2222-4333-8444-555555555555-lease-';
  const waiter = '_c_00000000-2222-4333-8444-555555555555-lock-';
  await seed([{ path: `/sem/leases/${permit}0000000000`, data: '10.0.0.1', ephemeral: true }]);
  await seed([{ path: `/sem/locks/${waiter}0000000003`, data: '10.0.0.2', ephemeral: true }]);
  const lock = await look('/sem');
  expect(lock).toMatchObject({
    ref: { name: '/sem' },
    mode: 'semaphore',
    holders: { value: [{ owner: '10.0.0.1' }] },
    waiters: { kind: 'exact', list: [{ owner: '10.0.0.2' }] },
  });
  const rows = await collect(backend.list(everyLock, forever).locks);
  expect(rows.map(({ ref }) => String(ref.name))).toEqual(['/sem']);
  expect(rows[0]?.waiters).toMatchObject({ kind: 'count', count: 1 });
  const named = await collect(
    backend.list({ ...everyLock, pattern: parseText('/sem') }, forever).locks,
  );
  expect(named).toHaveLength(1);
});

describe('names that several libraries write', () => {
  const ephemeral = (path: string): Node => ({ path, data: '', ephemeral: true });
  test.each([
    {
      name: '/locks/bare',
      nodes: ['lock-0000000000', 'lock-0000000001'],
      convention: 'distributed-lock-mutex',
      candidates: ['bare-lock'],
    },
    {
      name: '/locks/shared',
      nodes: ['read-0000000000', 'write-0000000001'],
      convention: 'distributed-lock-read-write',
      candidates: ['bare-read-write'],
    },
    {
      name: '/locks/recipe',
      nodes: ['n-0000000000', 'n-0000000001'],
      convention: 'sequential-nodes',
      candidates: [],
    },
  ])('inspect and list report all candidate conventions for $nodes.0', async (of) => {
    await seed(of.nodes.map((node) => ephemeral(`${of.name}/${node}`)));
    const { name, convention, candidates } = of;
    const [holder, waiter] = of.nodes;
    const lock = await look(name);
    expect(lock).toMatchObject({
      recognition: { convention, candidates },
      holders: { value: [{ record: holder }] },
      waiters: { list: [{ record: waiter }] },
    });
    const rows = await collect(backend.list(everyLock, forever).locks);
    expect(rows).toMatchObject([{ ref: { name }, recognition: { convention, candidates } }]);
    // Any candidate can be selected explicitly.
    for (const id of [convention, ...candidates]) {
      const ref = { name: parseText(name), convention: id };
      const forced = await backend.inspect(ref, forever);
      expect(forced).toMatchObject({ recognition: { convention: id, forced: true } });
    }
  });
});

test('releasing a ShedLock writes a past timestamp and keeps the node', async () => {
  await seed([{ path: '/shedlock/nightly', data: '2999-01-01T00:00:00.000Z', ephemeral: false }]);
  const lock = await look('/shedlock/nightly');
  const preview = backend.preview(lock, {});
  expect(preview.deletes).toMatchObject([{ writes: '1970-01-01T00:00:00.000Z' }]);
  const result = await backend.release(lock, { timeoutMs: 5_000 }, forever);
  expect(result.outcome).toBe('released');
  expect((await raw.read('/shedlock/nightly'))?.data).toBe('1970-01-01T00:00:00.000Z');
  expect(await look('/shedlock/nightly')).toMatchObject({ state: 'free', identity: undefined });
});

test('a ShedLock that expires within five minutes requires an override', async () => {
  const data = new Date(Date.now() + 240_000).toISOString();
  await seed([{ path: '/shedlock/nightly', data, ephemeral: false }]);
  expect(await doubts(backend, '/shedlock/nightly')).toEqual(['owner-connection']);
});

test('a ShedLock reacquired on the same node is a new grant', async () => {
  await seed([{ path: '/shedlock/nightly', data: '2999-01-01T00:00:00.000Z', ephemeral: false }]);
  const lock = await look('/shedlock/nightly');
  await raw.setData('/shedlock/nightly', '2999-02-02T00:00:00.000Z');
  expect((await look('/shedlock/nightly')).identity?.expect).not.toBe(lock.identity?.expect);
  const result = await backend.release(lock, { timeoutMs: 5_000 }, forever);
  expect(result.outcome).toBe('changed-hands');
  expect((await raw.read('/shedlock/nightly'))?.data).toBe('2999-02-02T00:00:00.000Z');
});

test('the breadcrumb of a crashed Hadoop active node cannot be released', async () => {
  await seed([{ path: '/hadoop-ha/c1/ActiveBreadCrumb', data: 'nn1', ephemeral: false }]);
  const lock = await look('/hadoop-ha/c1');
  expect(lock).toMatchObject({ state: 'free', identity: undefined });
  expect(lock.notes.map(({ code }) => code)).toContain('awaiting-fencing');
  expect(backend.preview(lock, {}).possible.can).toBe(false);
});

describe('a lock word only in the names of the children', () => {
  const table = '/hive/default/sales';
  const list = () => collect(backend.list(everyLock, forever).locks);
  const persistent = (name: string): Node => ({
    path: `${table}/${name}`,
    data: '',
    ephemeral: false,
  });

  test('persistent contenders of a table and its partition are two locks without a TTL', async () => {
    await seed(['LOCK-EXCLUSIVE-0000000000', 'day=1/LOCK-SHARED-0000000000'].map(persistent));
    expect(await list()).toMatchObject([
      { ref: { name: table }, state: 'no-ttl' },
      { ref: { name: `${table}/day=1` }, state: 'no-ttl' },
    ]);
    await backend.release(await look(table), { timeoutMs: 5_000 }, forever);
    expect(await list()).toMatchObject([{ ref: { name: `${table}/day=1` } }]);
  });

  test('an empty queue is not complete, because a client that has failed leaves it', async () => {
    await seed([persistent('LOCK-EXCLUSIVE-0000000000')]);
    const locks = [...(await list()), await look(table)];
    expect(locks.map(({ waiters }) => isCompleteQueue(waiters))).toEqual([false, false]);
  });

  test.each([
    ['LOCK-SHARED-', 'LOCK-EXCLUSIVE-'],
    ['readLock_', 'writeLock_'],
  ])('%s nodes hold together, and %s waits', async (read, write) => {
    await raw.makePath(table);
    for (const [at, prefix] of [read, read, read, write].entries())
      await raw.create(`${table}/${prefix}`, `q${at}`, 'ephemeral-sequential');
    const holders = { value: [{ owner: 'q0' }, { owner: 'q1' }, { owner: 'q2' }] };
    expect(await list()).toMatchObject([{ mode: 'shared', holders, waiters: { count: 1 } }]);
    await backend.release(await look(`${table}/${read}0000000001`), { timeoutMs: 5_000 }, forever);
    expect((await look(table)).holders).toMatchObject({
      value: [{ owner: 'q0' }, { owner: 'q2' }],
    });
  });

  test('other numbered nodes are not listed', async () => {
    await seed(
      ['block-0000000000', 'lock-event-0000000001', 'order-lock-1700000000'].map(persistent),
    );
    expect(await list()).toEqual([]);
  });
});

test('--convention cannot make a release overwrite a node of configuration', async () => {
  await seed([{ path: '/config/db', data: 'postgres://db', ephemeral: false }]);
  expect(await formatGuard(backend, '/config/db', 'shedlock-zookeeper')).toBe('hard refused');
});

test('a leader node in another namespace is Patroni’s only beside its initialize node', async () => {
  const conventions = async (): Promise<string[]> => {
    const rows = await collect(backend.list(everyLock, forever).locks);
    return [...rows, await look('/x/y/leader')].map(({ recognition }) => recognition.convention);
  };
  await seed([{ path: '/x/y/leader', data: 'node-1', ephemeral: true }]);
  expect(await conventions()).toEqual(['plain-ephemeral', 'plain-ephemeral']);
  await raw.create('/x/y/initialize', '7301234567890123456');
  expect(await conventions()).toEqual(['patroni', 'patroni']);
});

test.each(['', 'true'])('a listing names a persistent node with the data "%s"', async (data) => {
  await seed([{ path: '/locks/deploy', data, ephemeral: false }]);
  const { locks, tally } = backend.list(everyLock, forever);
  expect(await collect(locks)).toEqual([]);
  expect(tally.perhaps).toEqual({ count: 1, names: ['/locks/deploy'] });
});

test('a lock below /zookeeper is listed', async () => {
  const path = '/zookeeper/master/9f1c2d3e4a5b4c6d8e7f0a1b2c3d4e5f__lock__0000000000';
  await seed([{ path, data: 'worker-1', ephemeral: true }]);
  const rows = await collect(backend.list({ ...everyLock, all: true }, forever).locks);
  await raw.removeTree('/zookeeper/master');
  expect(rows.map(({ ref }) => ref.name)).toEqual(['/zookeeper/master']);
});
