/** Outcomes and listings on ZooKeeper, including nodes with restricted ACLs. */
import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { fencepost } from '../../../../helpers/fencepost.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { open, release, token } from './operator.ts';
import { checkReleases } from './property.ts';
import { aclOf, RawZooKeeper } from '../../../systems/zookeeper/zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });
let raw: RawZooKeeper;
beforeAll(async () => {
  raw = await RawZooKeeper.open(lab.target);
});
afterAll(() => raw.close());

async function contend(
  by: RawZooKeeper,
  name: string,
  owner: string,
  marker = 'lock-',
): Promise<string> {
  await by.makePath(name);
  return by.create(`${name}/_c_${randomUUID()}-${marker}`, owner, 'ephemeral-sequential');
}

async function restricted(others: 'world-reads' | 'nobody'): Promise<RawZooKeeper> {
  const app = await RawZooKeeper.open(lab.target, { auth: 'app:pw', acl: aclOf('app:pw', others) });
  onTestFinished(() => app.close());
  return app;
}

test.each([
  ['curator-mutex', 'lock-', [1]],
  ['curator-read-write', '__READ__', [1, 3]],
])('release reports the state of the server: %s', async (convention, marker, sizes) => {
  await checkReleases(await open(lab.target), {
    convention,
    sizes,
    defaultsToFirst: true,
    lock(id) {
      const name = `/locks/${id}`;
      const paths = async (): Promise<string[]> =>
        (await raw.children(name)).map((child) => `${name}/${child}`);
      return {
        name,
        owner: token,
        async add(owners) {
          for (const n of owners) await contend(raw, name, token(n), marker);
        },
        removeAll: async () => Promise.all((await paths()).map((path) => raw.remove(path))),
        owners: async () =>
          Promise.all((await paths()).map(async (path) => (await raw.read(path))?.data ?? '')),
      };
    },
  });
});

test('a mismatched convention fails with wrong-type', async () => {
  await contend(raw, '/locks/other', token(1));
  expect(
    await release(await open(lab.target), '/locks/other', { convention: 'curator-read-write' }),
  ).toBe('wrong-type');
});

test('--holder must match exactly one holder', async () => {
  await contend(raw, '/locks/twins', 'host-1', '__READ__');
  await contend(raw, '/locks/twins', 'host-1', '__READ__');
  expect(await release(await open(lab.target), '/locks/twins', { holder: 'host-1' })).toBe(
    'holder-not-named',
  );
});

test('the plan checks the ACL and changes nothing', async () => {
  const app = await restricted('world-reads');
  await app.makePath('/guarded');
  const path = await app.create('/guarded/lock', token(1), 'ephemeral');
  const before = await raw.read(path);
  expect(await release(await open(lab.target), path)).toBe('plan:account-may-release');
  const meanwhile = async (): Promise<void> => {
    expect(await raw.read(path)).toEqual(before);
  };
  expect(
    await release(await open(lab.target.replace('//', '//app:pw@')), path, { meanwhile }),
  ).toBe('released');
});

test('ls reports an unreadable subtree', async () => {
  await contend(await restricted('nobody'), '/private/lock', token(1));
  expect((await fencepost(['ls', '--target', lab.target])).stderr).toMatch(
    /^incomplete: .*\/private$/m,
  );
});

test('a pattern that matches the contenders of a lock lists the lock', async () => {
  await contend(raw, '/locks/c', token(1));
  const { locks } = (await open(lab.target)).list(
    { ...everyLock, pattern: parseText('/locks/c/*') },
    forever,
  );
  expect(await collect(locks)).toMatchObject([{ ref: { name: '/locks/c' } }]);
});
