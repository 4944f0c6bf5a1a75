/** Children of a lock's path that are not its contenders. */
import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import { verifyRelease } from '../../../../src/on-call/release/verify.ts';
import { everyLock } from '../../../../src/locks/backend.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { openTarget, RawZooKeeper } from './zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });
const curator = (word: string) => () => `_c_${randomUUID()}-${word}`;
const kazoo = () => `${randomUUID().replaceAll('-', '')}__lock__`;

/** Two contenders, after a sibling. The second one watches the first. */
async function queue(sibling: string, prefix: () => string) {
  const [first, second] = [
    await RawZooKeeper.open(lab.target),
    await RawZooKeeper.open(lab.target),
  ];
  const backend = await openTarget(lab.target);
  onTestFinished(async () => {
    await Promise.all([first.close(), second.close(), backend.close()]);
  });
  const name = parseText(`/locks/${randomUUID()}`);
  await first.makePath(`${name}/${sibling}`);
  const head = await first.create(`${name}/${prefix()}`, 'first', 'ephemeral-sequential');
  await second.create(`${name}/${prefix()}`, 'second', 'ephemeral-sequential');
  await second.watch(head);
  return {
    backend,
    first,
    second,
    head,
    sibling: `${name}/${sibling}`,
    async inspect() {
      const lock = await backend.inspect({ name }, forever);
      if (lock === undefined) throw new Error(`${name} is not there`);
      return lock;
    },
    async list(withDeadHolders: boolean) {
      const query = { ...everyLock, pattern: name, withDeadHolders };
      for await (const lock of backend.list(query, forever).locks) return lock;
      throw new Error(`${name} is not listed`);
    },
  };
}

const naming = (code: string, sibling: string): unknown =>
  expect.arrayContaining([
    expect.objectContaining({ code, text: expect.stringContaining(sibling) as unknown }),
  ]);
const heldByFirst = { state: 'held', holders: { kind: 'known', value: [{ owner: 'first' }] } };

test.each([
  ['0-archive', curator('lock-')],
  ['.keep', curator('latch-')],
  ['0-archive', curator('__WRIT__')],
  ['other-0000000000', kazoo],
])('a contender that watches %s is a waiter, and is not released', async (sibling, prefix) => {
  const lock = await queue(sibling, prefix);
  await lock.first.watch(lock.sibling);
  const seen = await lock.inspect();
  const blocked = {
    state: 'orphan-waiters',
    holders: { kind: 'known', value: [] },
    identity: undefined,
    notes: naming('older-key-under-prefix', sibling),
  };
  expect(seen).toMatchObject({ ...blocked, waiters: { list: [{ owner: 'first' }, {}] } });
  expect(await lock.list(true)).toMatchObject(blocked);
  expect(await lock.backend.release(seen, { timeoutMs: 5000 }, forever)).toMatchObject({
    outcome: 'refused',
    reason: expect.stringContaining(sibling) as unknown,
  });
  expect(await lock.first.read(lock.head)).toBeDefined();
});

test('without the watches, the holder behind such a sibling is unknown', async () => {
  const lock = await queue('0-archive', curator('lock-'));
  expect(await lock.list(false)).toMatchObject({
    state: 'unknown',
    holders: { kind: 'unknown' },
    notes: naming('holder-waits', '0-archive'),
  });
});

test('a contender of an unknown library that watches a sibling may or may not hold the lock', async () => {
  const lock = await queue('archive', () => 'lock-');
  expect(await lock.inspect()).toMatchObject(heldByFirst);
  await lock.first.watch(lock.sibling);
  const seen = await lock.inspect();
  expect(seen).toMatchObject({
    holders: { kind: 'unknown' },
    notes: naming('holder-waits', 'archive'),
  });
  expect(lock.backend.preview(seen, {}).effects).toMatchObject([{ kind: 'still-blocked' }]);
});

test('the watches of a cache do not prove that a contender waits', async () => {
  const lock = await queue('0-archive', curator('lock-'));
  for (const path of [lock.sibling, lock.head]) await lock.first.watch(path);
  expect(await lock.inspect()).toMatchObject({ state: 'unknown', holders: { kind: 'unknown' } });
});

test.each([curator('lock-'), kazoo])(
  'a holder may watch a sibling for which its library does not wait',
  async (prefix) => {
    const lock = await queue('config', prefix);
    await lock.first.watch(lock.sibling);
    expect(await lock.inspect()).toMatchObject(heldByFirst);
    expect(await lock.list(false)).toMatchObject(heldByFirst);
  },
);

test('a release says that the next contender will wait, and then that it does', async () => {
  const lock = await queue('0-archive', curator('lock-'));
  const seen = await lock.inspect();
  expect(seen).toMatchObject(heldByFirst);
  expect(lock.backend.preview(seen, {}).effects).toMatchObject([{ kind: 'still-blocked' }]);
  await lock.backend.release(seen, { timeoutMs: 5000 }, forever);
  await lock.second.watch(lock.sibling);
  expect(
    await verifyRelease(
      lock.backend,
      seen,
      { holdOwner: undefined, hasHolderStopped: false },
      0,
      forever,
    ),
  ).toMatchObject({
    outcome: 'free',
    stillBlocked: expect.stringContaining('0-archive') as unknown,
  });
});
