/** An ensemble of three: a member down, and no quorum. */
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Backend } from '../../../src/locks/backend.ts';
import { FencepostError } from '../../../src/base/domain/errors.ts';
import { parseText } from '../../../src/base/domain/text.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { collect, everyLock, forever } from '../../contract/locks/backend/subject.ts';
import { openTarget, RawZooKeeper } from '../../contract/systems/zookeeper/zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper', members: 3 });
const name = parseText('/locks/a');
let backend: Backend;

beforeAll(async () => {
  const raw = await RawZooKeeper.open(lab.target);
  await raw.makePath('/locks/a');
  // A persistent node survives the loss of sessions and members.
  await raw.create('/locks/a/lock-', 'w1', 'sequential');
  await raw.close();
});
beforeEach(async () => {
  backend = await openTarget(lab.target);
});
afterEach(async () => {
  await backend.close();
  for (const { name: server } of lab.lab.servers) {
    await lab.lab.start(server).catch((error: unknown) => {
      if (!(error instanceof FencepostError) || error.code !== 'lab-server-runs') throw error;
    });
  }
});

describe('with one member of three down', () => {
  test('listing works, and the probe names the unreachable member', async () => {
    const [gone] = lab.lab.servers;
    if (gone === undefined) throw new Error('an ensemble has members');
    await lab.lab.kill(gone.name);
    const rows = await collect(backend.list(everyLock, forever).locks);
    expect(rows.map(({ ref }) => ref.name)).toEqual([name]);
    const probe = await backend.probe(forever);
    expect(JSON.stringify([probe.topology, probe.healthy])).toContain(`127.0.0.1:${gone.port}`);
  });
});

describe('without a quorum', () => {
  test('listing and release fail with exit code 4, and the lock survives', async () => {
    const seen = await backend.inspect({ name }, forever);
    if (seen === undefined) throw new Error(`${name} is not there`);
    const [, ...others] = lab.lab.servers;
    await Promise.all(others.map((one) => lab.lab.kill(one.name)));
    const release = backend.release(seen, { timeoutMs: 3_000 }, forever);
    await expect(release).rejects.toMatchObject({ exitCode: 4 });
    await expect(collect(backend.list(everyLock, forever).locks)).rejects.toMatchObject({
      exitCode: 4,
    });
    const ran = await fencepost(['ls', '--target', lab.target]);
    expect([ran.code, ran.stdout]).toEqual([4, '']);
    expect(ran.stderr).toMatch(/did not answer within .*\n.*quorum/);
    for (const one of others) await lab.lab.start(one.name);
    const after = await until('the quorum is restored', async () => {
      const listed = await fencepost(['ls', '--target', lab.target]);
      return listed.code !== 4 && listed;
    });
    expect(after.stdout).toMatch(/^\/locks\/a .* w1 /m);
  }, 120_000);
});
