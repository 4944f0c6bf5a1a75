/** Every inspection command against live JVMs that use ShedLock and Spring Integration. */
import { beforeAll, describe, expect, test } from 'vitest';
import type { ClientCommand } from '../../contract/locks/real-clients/client-program.ts';
import { useCommands, type Commands } from '../../contract/locks/real-clients/commands.ts';
import {
  expectAlive,
  expectHandOver,
  expectHeld,
  expectNotCalledDead,
  hold,
  longLeaseMs,
  type Subject,
} from '../../contract/locks/real-clients/jvm-steps.ts';
import {
  selectedVersions,
  springCommand,
  springVersions,
  startJvm,
  startJvmForTest,
  type Jvm,
  type SpringVersion,
} from '../../contract/locks/real-clients/jvm.ts';
import { mavenTimeoutMs } from '../../helpers/maven.ts';
import { useLab } from '../../helpers/servers.ts';

interface Stage {
  readonly commands: Commands;
  command: ClientCommand;
  holder: Jvm;
  waiter: Jvm;
}

/** The JVMs exist only inside tests. Their time zone differs from the server's. */
function useStage(version: SpringVersion, system: string): Stage {
  const lab = useLab({ system });
  const stage = { commands: useCommands(lab) } as Stage;
  beforeAll(async () => {
    stage.command = await springCommand(version, lab.target, 'America/New_York');
    stage.holder = await startJvm(stage.command);
    stage.waiter = await startJvm(stage.command);
    if (system !== 'redis')
      await stage.holder.acquire('tables', system === 'mysql' ? system : 'postgresql');
    return () => Promise.all([stage.holder.kill(), stage.waiter.kill()]);
  }, mavenTimeoutMs);
  return stage;
}

const shedLockOnRedis = (key: string): Subject => ({
  kind: 'shedlock',
  key,
  name: `job-lock:default:${key}`,
  convention: 'shedlock-redis',
  hidesWaiters: true,
});

/** The record does not identify the library. */
const registryOnRedis = (kind: string, key: string): Subject => ({
  kind,
  key,
  name: key,
  convention: 'plain',
  hidesWaiters: true,
});

/** The row does not show its time zone, so it may be free. */
const shedLockRow = (kind: string, key: string): Subject => ({
  kind,
  key,
  name: key,
  convention: 'shedlock',
  state: 'unknown',
  hidesWaiters: true,
});

/** The UUIDs that the library stores for these names. */
const storedKeys = {
  orders: '12c500ed-0b78-3910-9fb4-6af0f246be87',
  renewed: '758f0e9e-a526-3f2c-a587-384176f5bbf3',
};

describe.each(selectedVersions(springVersions))(
  'Spring Integration $integration, ShedLock $shedlock',
  (version) => {
    describe('redis', () => {
      const stage = useStage(version, 'redis');
      const { commands } = stage;
      testHandOver(stage, [
        shedLockOnRedis('nightly'),
        registryOnRedis('spin', 'locks:spin'),
        registryOnRedis('pub-sub', 'locks:pub-sub'),
        registryOnRedis('pub-sub', 'shop:locks:nested'),
      ]);
      testLiveness(stage, [shedLockOnRedis('kept'), registryOnRedis('spin', 'locks:renewed')]);

      test('a registry without a lock name is listed on request, and its waiter is notified', async () => {
        await stage.holder.acquire('pub-sub', 'orders:1', longLeaseMs);
        const next = stage.waiter.acquire('pub-sub', 'orders:1', longLeaseMs);
        expect(await commands.ls('orders:*')).toEqual([]);
        const flags = ['--pattern', 'orders:*', '--convention', 'spring-integration'];
        expect(await commands.ls(...flags)).toMatchObject([{ name: 'orders:1' }]);
        expect(await commands.forceRelease('orders:1', ...flags)).toMatchObject({ code: 0 });
        await next;
      });

      test('history has the time at which ShedLock acquired the lock', async () => {
        const subject = shedLockOnRedis('timed');
        await hold(stage.holder, subject, longLeaseMs);
        const { holders } = await commands.peek(subject.name);
        const [, time = ''] = /ADDED:(.*?)@/.exec(JSON.stringify(holders)) ?? [];
        expect(await commands.history(subject.name)).toMatchObject([
          { grantedAt: { value: new Date(time).toISOString() } },
        ]);
      });
    });

    describe.each(['postgres', 'mysql'])('%s', (system) => {
      const stage = useStage(version, system);
      const isCurrent = version === springVersions[0];
      const registryRow = (key: keyof typeof storedKeys): Subject => ({
        kind: 'jdbc',
        key,
        name: `DEFAULT/${storedKeys[key]}`,
        convention: isCurrent ? 'spring-integration' : 'spring-integration-6',
        hidesWaiters: true,
      });
      testHandOver(stage, [
        shedLockRow('shedlock', 'local-time'),
        shedLockRow('shedlock-db-time', 'db-time'),
        registryRow('orders'),
      ]);
      testLiveness(stage, [shedLockRow('shedlock-db-time', 'kept'), registryRow('renewed')]);

      test.each(['orders', 'DEFAULT/orders'])('show %s gives the stored name', async (name) => {
        expect(await stage.commands.run('show', name)).toMatchObject({
          code: 6,
          stderr: expect.stringContaining(registryRow('orders').name) as string,
        });
      });
    });
  },
);

function testHandOver(stage: Stage, subjects: readonly Subject[]): void {
  const { commands } = stage;
  test.each(subjects)(
    '$kind $key: is reported, and a waiter proceeds after a release',
    async (subject) => {
      await expectHeld(commands, subject, await hold(stage.holder, subject, longLeaseMs));
      expectNotCalledDead(await commands.show(subject.name, '--observe', '1s'));
      await expectHandOver(commands, subject, stage.waiter);
    },
  );
}

/** The subjects wait for leases, so they run at the same time, once all their JVMs have started. */
function testLiveness(stage: Stage, subjects: readonly Subject[]): void {
  test('a holder is alive while it renews, and is found once it is killed', async () => {
    const holders = await Promise.all(
      subjects.map(async (subject) => {
        const doomed = await startJvmForTest(stage.command);
        // The first acquisition loads classes, which can use up much of its lease.
        await doomed.acquire(subject.kind, `${subject.key}-warm-up`, 1000);
        return { subject, doomed };
      }),
    );
    await Promise.all(
      holders.map(({ subject, doomed }) => expectLiveness(stage.commands, subject, doomed)),
    );
  });
}

async function expectLiveness(commands: Commands, subject: Subject, doomed: Jvm): Promise<void> {
  const { name, kind } = subject;
  await hold(doomed, subject);
  const watch = commands.watch(name);
  // Only a sample shows who extends the TTL of a plain key.
  const sample = subject.convention === 'plain' ? ['--sample', '4s'] : [];
  await expectAlive(
    commands,
    name,
    '--observe',
    kind.startsWith('shedlock') ? '17s' : '4s',
    ...sample,
  );
  const hasTtl = (await commands.peek(name)).lease.kind === 'ttl';
  if (hasTtl) await watch.sees(name, { kind: 'renewed' }, 3);

  await doomed.kill();
  if (hasTtl) {
    // On a busy machine, a registry's lease of 6 s can end before a renewal counts as missed.
    if (kind === 'shedlock') await watch.sees(name, { kind: 'renewal-missed' });
    await watch.sees(name, { kind: 'freed', ended: 'lease-may-have-ended' });
  } else {
    // Without an expiry in a known time zone, only the absence of renewals can be reported.
    expect(await commands.show(name, '--observe', '17s')).toMatchObject({
      sample: { outcome: 'not-renewed' },
    });
  }
}
