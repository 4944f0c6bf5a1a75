/** Every inspection command against live JVMs that hold each kind of Redisson lock. */
import { beforeAll, describe, expect, test } from 'vitest';
import { observe } from '../../contract/locks/liveness/observe.ts';
import type { ClientCommand } from '../../contract/locks/real-clients/client-program.ts';
import {
  noteCodes,
  useCommands,
  waiterCount,
  type Commands,
} from '../../contract/locks/real-clients/commands.ts';
import {
  expectHandOver,
  expectHeld,
  hold,
  longLeaseMs,
  type Subject,
} from '../../contract/locks/real-clients/jvm-steps.ts';
import {
  redissonCommand,
  redissonVersions,
  selectedVersions,
  startJvm,
  startJvmForTest,
  type Jvm,
} from '../../contract/locks/real-clients/jvm.ts';
import { mavenTimeoutMs } from '../../helpers/maven.ts';
import { redisDo } from '../../helpers/redis.ts';
import { useLab, usePatientLab, type LabHandle } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';

const watchdogMs = 21_000;
const alive = { verdict: 'alive', outcome: 'renewed', guard: 'refused' };
const overdue = { verdict: 'undecided', outcome: 'not-renewed', guard: 'unknown' };

type Kind = Omit<Subject, 'key' | 'name'> & { readonly label: string };

const plainLock: Kind = { label: 'lock', kind: 'lock', convention: 'redisson' };
const fairLock: Kind = { label: 'fair', kind: 'fair', convention: 'redisson' };
const kinds: readonly Kind[] = [
  plainLock,
  { ...plainLock, label: 'reentered', holds: 3 },
  fairLock,
  { label: 'fenced', kind: 'fenced', convention: 'redisson' },
  { label: 'spin', kind: 'spin', convention: 'redisson', hidesWaiters: true },
  { label: 'read', kind: 'read', convention: 'redisson-read-write', waiterKind: 'write' },
  { label: 'write', kind: 'write', convention: 'redisson-read-write', waiterKind: 'read' },
  { label: 'multi', kind: 'multi', convention: 'redisson' },
  { label: 'faster-multi', kind: 'faster-multi', convention: 'redisson-faster-multilock' },
];

function subjectOf(kind: Kind, prefix: string): Subject {
  const name = `${prefix}:${kind.label}`;
  return { ...kind, name, key: kind.kind === 'faster-multi' ? `${name},item` : name };
}

interface Stage {
  readonly version: string;
  readonly lab: LabHandle;
  readonly commands: Commands;
  command: ClientCommand;
  holder: Jvm;
  waiter: Jvm;
}

/** The JVMs exist only inside tests. */
function useStage(version: string, lab: LabHandle): Stage {
  const stage = { version, lab, commands: useCommands(lab) } as Stage;
  beforeAll(async () => {
    stage.command = await redissonCommand(version, lab.lab, watchdogMs);
    stage.holder = await startJvm(stage.command);
    stage.waiter = await startJvm(stage.command);
    return () => Promise.all([stage.holder.kill(), stage.waiter.kill()]);
  }, mavenTimeoutMs);
  return stage;
}

describe.each(selectedVersions(redissonVersions))('Redisson %s', (version) => {
  const single = useStage(version, useLab({ system: 'redis' }));
  const topologies = [
    { stage: single, selected: kinds },
    ...(['redis-sentinel', 'redis-cluster'] as const).map((system) => ({
      stage: useStage(version, usePatientLab(system)),
      selected: [plainLock, fairLock],
    })),
  ];

  for (const { stage, selected } of topologies)
    test.each(selected)(
      `${stage.lab.system}, $label: is reported, and a waiter proceeds after a release`,
      async (kind) => {
        const subject = subjectOf(kind, 'long');
        await expectHeld(stage.commands, subject, await hold(stage.holder, subject, longLeaseMs));
        await expectHandOver(stage.commands, subject, stage.waiter);
      },
    );

  // These wait for leases, so the topologies run at the same time.
  test('holders are alive while the watchdog renews, and are found once they are killed', async () => {
    await Promise.all(topologies.map(({ stage, selected }) => expectWatchdog(stage, selected)));
  });

  test('a live holder with an explicit lease is not called dead', async () => {
    await Promise.all(
      topologies.map(async ({ stage, selected }) => {
        const subjects = selected.map((kind) => subjectOf(kind, 'fixed'));
        for (const subject of subjects) await hold(stage.holder, subject, 30_000);
        await expectVerdicts(stage, subjects, overdue);
      }),
    );
  });

  testSeveralHolders(single);
  testFairQueue(single);
  testSemaphores(single);
});

/** Observes in this process, because the leases could end before so many `show` commands start. */
async function expectVerdicts({ lab }: Stage, subjects: readonly Subject[], verdict: object) {
  const observed = await Promise.all(subjects.map(({ name }) => observe(lab.target, name)));
  expect(observed, lab.system).toEqual(subjects.map(() => verdict));
}

async function expectWatchdog(stage: Stage, selected: readonly Kind[]): Promise<void> {
  const { commands } = stage;
  const doomed = await startJvmForTest(stage.command);
  const subjects = selected.map((kind) => subjectOf(kind, 'watched'));
  const names = subjects.map(({ name }) => name);
  const watch = commands.watch('watched:*');
  for (const subject of subjects) await hold(doomed, subject);
  await expectVerdicts(stage, subjects, alive);
  for (const name of names) await watch.sees(name, { kind: 'renewed' }, 3);
  expect(await commands.ls('watched:*', '--stuck')).toEqual([]);
  for (const name of names)
    expect(watch.changes(name)).not.toContainEqual(
      expect.objectContaining({ kind: 'renewal-missed' }),
    );

  await doomed.kill();
  await expectVerdicts(stage, subjects, overdue);
  for (const name of names) {
    await watch.sees(name, { kind: 'renewal-missed' });
    await watch.sees(name, { kind: 'freed', ended: 'lease-may-have-ended' });
  }
}

function testSeveralHolders(stage: Stage): void {
  const { commands } = stage;

  test('a multi lock is released one part at a time', async () => {
    const owner = await stage.holder.acquire('multi', 'part:a,part:b', longLeaseMs);
    const next = stage.waiter.acquire('multi', 'part:a,part:b', longLeaseMs);
    const part = { holders: { value: [{ owner }] }, notes: [{ code: 'shared-owner' }] };
    expect(await commands.ls('part:*')).toMatchObject([part, part]);
    for (const name of ['part:b', 'part:a'])
      expect(await commands.forceRelease(name)).toMatchObject({ code: 0 });
    const taken = { holders: { value: [{ owner: await next }] } };
    expect(await commands.ls('part:*')).toMatchObject([taken, taken]);
  });

  test('a fenced lock has the library’s token, and a release raises it', async () => {
    await stage.holder.acquire('fenced', 'token', longLeaseMs);
    expect(await commands.peek('token')).toMatchObject({ fence: { token: '1' } });
    expect(await commands.forceRelease('token')).toMatchObject({ code: 0 });
    await stage.waiter.acquire('fenced', 'token', longLeaseMs);
    expect(await commands.history('token')).toMatchObject([
      { fence: { token: '1' }, ended: { how: 'force-released' } },
      { fence: { token: '3' } },
    ]);
  });

  test('a writer that reenters and reads is one live holder', async () => {
    const thread = stage.holder.thread();
    for (const kind of ['write', 'write', 'read']) await thread.acquire(kind, 'both');
    const watch = commands.watch('both');
    await watch.sees('both', { kind: 'renewed' }, 4);
    expect(await commands.ls('both')).toMatchObject([{ notes: [] }]);
    expect(await commands.forceRelease('both')).toMatchObject({ code: 0 });
    await watch.sees('both', { kind: 'freed' });
    // The read lock and the write lock each renew the key. Two writes between polls are `rewritten`.
    const others = watch
      .changes('both')
      .filter(({ kind }) => kind !== 'renewed' && kind !== 'rewritten');
    expect(others.map(({ kind }) => kind)).toEqual(['seen', 'freed']);
  });

  test('a reader keeps the lock while any of its many holds has a lease', async () => {
    const thread = stage.holder.thread();
    for (const leaseMs of [500, 500, 500, 500, longLeaseMs])
      await thread.acquire('read', 'deep', leaseMs);
    await until('the short leases end', async () => {
      const { helpers } = (await commands.peek('deep')) as { helpers?: string[] };
      return (helpers ?? []).length <= 1;
    });
    expect(await commands.peek('deep')).toMatchObject({ notes: [] });
  });

  test.each([
    ['read', 'shared', 'shared', 'reader-expired'],
    ['faster-multi', 'group,a', 'group,b', 'holder-expired'],
  ])('%s: a killed holder is found beside a live one', async (kind, liveKey, deadKey, code) => {
    const [name = ''] = liveKey.split(',');
    const doomed = await startJvmForTest(stage.command);
    const live = await stage.holder.acquire(kind, liveKey);
    const dead = await doomed.acquire(kind, deadKey);
    const watch = commands.watch(name);
    await watch.sees(name, { kind: 'seen' });
    await doomed.kill();
    const observed = [live, dead].map((holder) => observe(stage.lab.target, name, { holder }));
    if (kind === 'read' && stage.version.startsWith('3.')) {
      // The watchdog of Redisson 3 renews the leases of all readers, as docs/reference/redis.md says.
      expect(await Promise.all(observed)).toEqual([alive, alive]);
      return;
    }
    expect(await Promise.all(observed)).toEqual([alive, overdue]);

    await watch.sees(name, { kind: 'freed', oldOwner: dead, ended: 'lease-may-have-ended' });
    expect(await commands.ls(name, '--stuck')).toMatchObject([{ diagnosis: { cause: code } }]);
    expect(await commands.history(name)).toContainEqual(
      expect.objectContaining({ owner: { kind: 'known', value: dead }, ended: { how: 'expired' } }),
    );
    expect((await commands.run('release', name)).refusedBy).not.toContain('expires-soon');
    expect(await commands.forceRelease(name)).toMatchObject({ code: 0 });
    expect(await commands.ls(name)).toMatchObject([
      { holders: { value: [{ owner: live }] }, notes: [] },
    ]);
  });
}

function testFairQueue(stage: Stage): void {
  const { commands } = stage;
  const queued = (name: string, count: number): Promise<true> =>
    until(`${count} wait`, async () => waiterCount(await commands.peek(name)) === count);

  test('a killed waiter is found, and the next one proceeds after clean', async () => {
    const doomed = await startJvmForTest(stage.command);
    await stage.holder.acquire('fair', 'queue', longLeaseMs);
    void doomed.acquire('fair', 'queue');
    await queued('queue', 1);
    const next = stage.waiter.acquire('fair', 'queue');
    await queued('queue', 2);
    expect(await commands.peek('queue')).toMatchObject({ notes: [] });

    await doomed.kill();
    expect(await commands.ls('queue', '--stuck')).toMatchObject([
      { diagnosis: { cause: 'unsubscribed-waiter' } },
    ]);
    const watch = commands.watch('queue');
    await watch.sees('queue', { kind: 'seen' });
    expect(await commands.forceRelease('queue')).toMatchObject({ code: 0 });
    expect(await commands.clean('queue')).toMatchObject({ code: 5 });
    const { state, notes } = await commands.peek('queue');
    expect(state).toBe('orphan-waiters');

    await redisDo(stage.lab, /ZADD .*/.exec(notes[0]?.text ?? '')?.[0].split(' ') ?? []);
    expect(await commands.clean('queue')).toMatchObject({ code: 0 });
    await watch.sees('queue', { kind: 'taken', owner: await next });
    expect(watch.changes('queue').filter(({ kind }) => kind === 'seen')).toHaveLength(1);
  });

  test('a live waiter whose deadline has passed is not called dead', async () => {
    await stage.holder.acquire('fair', 'patient', longLeaseMs);
    const thread = stage.waiter.thread();
    const owner = await thread.acquire('lock', 'scratch', 1000);
    void thread.acquire('fair', 'patient');
    await queued('patient', 1);
    // This stands for five minutes of waiting behind a holder that renews.
    await redisDo(stage.lab, ['ZADD', 'redisson_lock_timeout:{patient}', 'XX', '0', owner]);
    expect(await commands.ls('patient')).toMatchObject([
      { waiters: { list: [{ owner }] }, notes: [] },
    ]);
  });
}

function testSemaphores(stage: Stage): void {
  const { commands } = stage;

  test('a semaphore is recognized by its waiter, and is never released', async () => {
    await stage.holder.acquire('semaphore', 'pool');
    await stage.holder.acquire('semaphore', 'pool');
    const semaphore = { state: 'held', recognition: { convention: 'redisson-semaphore' } };
    expect(await commands.peek('pool', '--convention', 'redisson-semaphore')).toMatchObject(
      semaphore,
    );
    const next = stage.waiter.acquire('semaphore', 'pool');
    await until('a client waits', async () => waiterCount(await commands.peek('pool')) === 1);
    const lock = await commands.peek('pool');
    expect(lock).toMatchObject(semaphore);
    expect(await commands.history('pool')).toEqual([]);
    expect(await commands.run('release', 'pool', '--observe', 'off')).toMatchObject({
      code: 5,
      preview: { possible: { can: false } },
    });
    expect(await commands.clean('pool')).toMatchObject({ code: 6 });

    const remedy = /run (INCRBY .*) and (PUBLISH .*)/.exec(lock.notes[0]?.text ?? '') ?? [];
    await redisDo(stage.lab, ...remedy.slice(1).map((command) => command.split(' ')));
    await next;
  });

  test('a release opens a latch', async () => {
    await stage.holder.acquire('latch', 'gate');
    const next = stage.waiter.acquire('latch', 'gate');
    await until('a client waits', async () => waiterCount(await commands.peek('gate')) === 1);
    expect(await commands.forceRelease('gate')).toMatchObject({ code: 0 });
    await next;
  });

  test.each(['permits', 'permit-lock'])(
    '%s: a released permit goes to the waiter',
    async (name) => {
      const first = await stage.holder.acquire('permit', name);
      const second = await stage.holder.acquire('permit', name, longLeaseMs);
      const next = stage.waiter.acquire('permit', name, longLeaseMs);
      await until('a client waits', async () => waiterCount(await commands.peek(name)) === 1);
      const watch = commands.watch(name);
      await watch.sees(name, { kind: 'seen' });
      const holders = { value: [{ owner: second }, { owner: first }] };
      expect(await commands.ls(name)).toMatchObject([{ state: 'no-ttl', holders }]);
      expect(await commands.history(name)).toHaveLength(2);

      expect(await commands.forceRelease(name, '--holder', first)).toMatchObject({ code: 0 });
      await watch.sees(name, { kind: 'taken', owner: await next });
      expect(watch.changes(name).filter(({ kind }) => kind === 'freed')).toMatchObject([
        { oldOwner: first },
      ]);
    },
  );

  test('clean returns the expired permit of a killed holder', async () => {
    const doomed = await startJvmForTest(stage.command);
    const live = await stage.holder.acquire('permit', 'expiring', longLeaseMs);
    const watch = commands.watch('expiring');
    await watch.sees('expiring', { kind: 'seen' });
    const dead = await doomed.acquire('permit', 'expiring', 5000);
    await doomed.kill();
    await watch.sees('expiring', { kind: 'freed', oldOwner: dead, ended: 'lease-may-have-ended' });
    const lock = await commands.peek('expiring');
    expect(lock.holders.value).toMatchObject([{ owner: live }]);
    expect(noteCodes(lock)).toContain('expired-members');
    expect(await commands.clean('expiring')).toMatchObject({ code: 0 });
    expect(await redisDo(stage.lab, ['INCRBY', 'expiring', '0'])).toEqual([':1']);
  });
}
