/** A ZooKeeper watch reports changes before the next poll. */
import { expect, onTestFinished, test } from 'vitest';
import type { LockChange } from '../../../../src/on-call/watch/changes.ts';
import { follow, followDefaults } from '../../../../src/on-call/watch/follow.ts';
import type { Observation } from '../../../../src/on-call/watch/observation.ts';
import { watchLocks } from '../../../../src/on-call/watch/watch-locks.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { everyLock } from '../../locks/backend/subject.ts';
import { openTarget, RawZooKeeper } from './zookeeper-seeder.ts';

const lab = useLab({ system: 'zookeeper' });

test('reports when a lock is acquired, handed over and freed', async () => {
  const raw = await RawZooKeeper.open(lab.target);
  await raw.makePath('/locks/deploy');
  const backend = await openTarget(lab.target);
  const end = new AbortController();
  const changes: LockChange[] = [];
  let looks = 0;
  const watching = (async () => {
    // The long interval ensures that no change is detected by a periodic poll.
    const options = { ...followDefaults, everyMs: 600_000, query: everyLock };
    for await (const step of watchLocks([backend], () => options, end.signal)) {
      looks += 1;
      for (const change of step.changes) if (change.kind !== 'gap') changes.push(change);
    }
  })();
  watching.catch(() => undefined);
  const told = (kind: LockChange['kind']): Promise<LockChange> =>
    until(`"${kind}" is told`, () =>
      changes.find((one) => one.kind === kind && one.lock === '/locks/deploy'),
    );
  try {
    await until('the first look is over', () => looks > 0);
    const first = await raw.create('/locks/deploy/lock-', 'A', 'ephemeral-sequential');
    await told('taken');
    const second = await raw.create('/locks/deploy/lock-', 'B', 'ephemeral-sequential');
    await told('queue-grew');
    await raw.remove(first);
    await told('handed-over');
    await raw.remove(second);
    await told('freed');
  } finally {
    end.abort('done');
    await expect(watching).rejects.toMatchObject({ code: 'interrupted' });
    await backend.close();
    await raw.close();
  }
});

test('dates a handover by its notification, not by the last listing', async () => {
  const raw = await RawZooKeeper.open(lab.target);
  await raw.makePath('/locks/payout');
  const backend = await openTarget(lab.target);
  const end = new AbortController();
  const options = { ...followDefaults, everyMs: 600_000, query: everyLock };
  const polls = follow(backend, options, end.signal);
  onTestFinished(async () => {
    end.abort('done');
    await polls.return(undefined);
    await backend.close();
    await raw.close();
  });
  const nextPoll = async (): Promise<Observation> => (await polls.next()).value as Observation;
  await nextPoll();
  const first = await raw.create('/locks/payout/lock-', 'A', 'ephemeral-sequential');
  await nextPoll();
  await raw.create('/locks/payout/lock-', 'B', 'ephemeral-sequential');
  await nextPoll();

  const releasedMs = performance.now();
  await raw.remove(first);
  const { locks, appeared, startedMs } = await nextPoll();

  expect(locks).toMatchObject([{ holders: { value: [{ owner: 'B' }] } }]);
  expect([...(appeared?.values() ?? [])][0]).toBeLessThanOrEqual(startedMs - releasedMs);
});
