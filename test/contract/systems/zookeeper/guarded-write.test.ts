/** A release wakes watchers, and does not touch the node of a new owner that takes the name at the last moment. */
import zookeeper from 'node-zookeeper-client';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { ReleaseResult } from '../../../../src/locks/model/release.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { zooKeeperRelay, type Fate, type ZooKeeperRelay } from './zookeeper-relay.ts';
import { openTarget, RawZooKeeper } from './zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });
const path = '/app/lock';
let raw: RawZooKeeper;
let relay: ZooKeeperRelay;

beforeEach(async () => {
  raw = await RawZooKeeper.open(lab.target);
  relay = await zooKeeperRelay(lab.target);
  await raw.removeAll();
  await take(path, 'w1');
});
afterEach(async () => {
  await relay.close();
  await raw.close();
});

async function take(node: string, owner: string): Promise<void> {
  await raw.makePath(node.slice(0, node.lastIndexOf('/')));
  await raw.create(node, owner, 'ephemeral');
}

function beforeWrite(node: string, act: () => Promise<unknown>): void {
  const hook = (): Promise<Fate> => act().then(() => 'passes');
  relay.next('multi', node, hook);
  relay.next('setData', node, hook);
}

async function release(name: string, url = relay.url()): Promise<ReleaseResult> {
  const backend = await openTarget(url);
  onTestFinished(() => backend.close());
  const seen = await backend.inspect({ name: parseText(name) }, forever);
  if (seen === undefined) throw new Error(`${name} does not exist`);
  return backend.release(seen, { timeoutMs: 5000 }, forever);
}

test.each([
  { node: '/root-lock', removed: '/root-lock' },
  { node: '/a/lock', removed: '/a/lock' },
  { node: '/a/lock', removed: '/a' },
  { node: '/queue/lock-0000000000', removed: '/queue' },
])(
  '$node is untouched if $removed is re-created just before the write',
  async ({ node, removed }) => {
    await take(node, 'w1');
    beforeWrite(node, () => raw.removeTree(removed).then(() => take(node, 'w2')));
    expect((await release(node)).outcome).not.toBe('released');
    expect(await raw.read(node)).toMatchObject({ data: 'w2', version: 0 });
  },
);

test.each(['/app/lock', '/locks/orders/lock-0000000000'])(
  'a watcher of %s sees only the deletion, as after an expired session',
  async (node) => {
    if (node !== path) await take(node, 'w1');
    const { event } = await raw.watch(node);
    expect((await release(node)).outcome).toBe('released');
    expect(await event).toBe('NODE_DELETED');
  },
);

test('data that the owner writes at the last moment is kept', async () => {
  beforeWrite(path, () => raw.setData(path, 'newer'));
  expect((await release(path)).outcome).toBe('changed-hands');
  expect(await raw.read(path)).toMatchObject({ data: 'newer', version: 1 });
});

test('a new sibling causes a retry, and no marker remains', async () => {
  beforeWrite(path, () => raw.create('/app/sibling', ''));
  expect((await release(path)).outcome).toBe('released');
  expect(await raw.children('/app')).toEqual(['sibling']);
  expect(relay.count('setData')).toBe(0);
});

test('the guard works below a chroot', async () => {
  expect((await release('/lock', relay.url().replace('?', '/app?'))).outcome).toBe('released');
  expect(await raw.children('/app')).toEqual([]);
  expect(relay.count('setData')).toBe(0);
});

describe('a parent that gets a new child before every attempt', () => {
  beforeEach(() => {
    for (let at = 0; at < 20; at += 1) {
      relay.next('multi', '/app', () => raw.create(`/app/n${at}`, '').then(() => 'passes'));
    }
  });

  async function execute(...guards: string[]) {
    const state = { XDG_STATE_HOME: lab.lab.folder, FENCEPOST_TARGET: relay.url() };
    const shown = await fencepost(['show', path, '--observe', 'off', '-o', 'json'], state);
    const token = /"expectGrant": ?"([^"]+)"/.exec(shown.stdout)?.[1] ?? '';
    const overridden = [
      'owner-connection',
      'no-renewal',
      'format-recognised',
      'not-again',
      ...guards,
    ];
    return fencepost(
      [
        ...['release', path, '--execute', '--expect', token, '--confirm', path],
        ...['--observe', 'off', '--verify', '0s', '-o', 'json'],
        ...overridden.flatMap((guard) => ['--override', `${guard}=its process was stopped`]),
      ],
      state,
    );
  }

  test('refuses the release, and the watcher still sees the deletion by the next one', async () => {
    const { event } = await raw.watch(path);
    const { code, stdout } = await execute();
    expect([code, stdout]).toEqual([5, expect.stringContaining('--override account-may-release')]);
    expect(await raw.read(path)).toMatchObject({ data: 'w1', version: 0 });
    expect((await release(path)).outcome).toBe('released');
    expect(await event).toBe('NODE_DELETED');
  });

  test('is released by unguarded writes after an override, with a warning about waiters', async () => {
    const { code, stdout } = await execute('account-may-release');
    expect([code, stdout]).toEqual([0, expect.stringContaining('restart any waiter')]);
    expect(relay.count('setData')).toBe(16);
  });
});

describe('the client library’s transactions', () => {
  test('ignore an expected version of 0, but a release from a stale snapshot is safe', async () => {
    const at3 = async (node: string): Promise<void> => {
      await take(node, 'w1');
      for (const data of ['a', 'b', 'c']) await raw.setData(node, data);
      expect(await raw.read(node)).toMatchObject({ version: 3 });
    };
    await at3('/tx-lock');
    await new Promise<void>((resolve, reject) => {
      raw.client
        .transaction()
        .remove('/tx-lock', 0)
        .commit((error) => {
          if (error instanceof Error) reject(error);
          else resolve();
        });
    });
    expect(await raw.read('/tx-lock'), 'the bug').toBeUndefined();

    await take('/tx-lock', 'w1');
    relay.next('multi', '/tx-lock', async () => {
      await raw.remove('/tx-lock');
      await at3('/tx-lock');
      return 'passes';
    });
    expect(await release('/tx-lock')).toMatchObject({ outcome: 'changed-hands' });
    expect(await raw.read('/tx-lock')).toMatchObject({ data: 'c', version: 3 });
  });

  test('differ from a plain delete, which checks version 0', async () => {
    await take('/plain-lock', 'w1');
    await raw.setData('/plain-lock', 'a');
    await expect(raw.remove('/plain-lock', 0)).rejects.toMatchObject({
      code: zookeeper.Exception.BAD_VERSION,
    });
  });
});
