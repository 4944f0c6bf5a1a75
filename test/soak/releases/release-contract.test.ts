/**
 * A release leaves a lock as the library's own expiry or recovery does. Each subject runs twice with
 * a frozen holder: fencepost ends the hold in one run, and the library in the other.
 */
import { describe, expect, test } from 'vitest';
import { within } from '../../../src/base/domain/deferred.ts';
import { useCommands } from '../../contract/locks/real-clients/commands.ts';
import type { ClientCommand } from '../../contract/locks/real-clients/client-program.ts';
import { startJvm, type JavaThread, type Jvm } from '../../contract/locks/real-clients/jvm.ts';
import { drivers } from '../../contract/locks/release-contract/drivers.ts';
import { recordsOf } from '../../contract/locks/release-contract/records.ts';
import { subjects, type Subject } from '../../contract/locks/release-contract/subjects.ts';
import { useLab } from '../../helpers/servers.ts';

/** Nothing expires during a run with the long lease. Some waiters sleep for a lease of their own. */
const leasesMs = { short: 5_000, waiter: 25_000, long: 300_000 };
const handOverMs = 20_000;

/** The holder has two locks. Another client waits for the first. */
interface Scene {
  readonly words: readonly [contended: string, alone: string];
  readonly holds: readonly JavaThread[];
  readonly successor: JavaThread;
  readonly acquired: Promise<unknown>;
}

const fill = (template = '*', word: string): string => template.replaceAll('*', word);
const lowered = (record: string): string =>
  record.replace(/(?<== )\d+/, (count) => String(Number(count) - 1));
const succeeds = (step: Promise<unknown>): Promise<boolean> =>
  step.then(
    () => true,
    () => false,
  );

let scenes = 0;

async function setScene(subject: Subject, holder: Jvm, waiter: Jvm, leaseMs: number) {
  const { kind, waiterKind = kind, key } = subject;
  scenes += 1;
  const words = [`joblock${scenes}x`, `joblock${scenes}y`] as const;
  const holds = [holder.thread(), holder.thread()] as const;
  await holds[1].acquire(kind, fill(key, words[1]), leaseMs);
  await holds[0].acquire(kind, fill(key, words[0]), leaseMs);
  holder.signal('SIGSTOP');
  const successor = waiter.thread();
  const acquired = successor.acquire(
    waiterKind,
    fill(key, words[0]),
    Math.max(leaseMs, leasesMs.waiter),
  );
  return { words, holds, successor, acquired } satisfies Scene;
}

describe.each(['redis', 'etcd', 'zookeeper'] as const)('%s', (system) => {
  const options = system === 'zookeeper' ? { maxSessionTimeout: String(leasesMs.long) } : {};
  const lab = useLab({ system, options });
  const commands = useCommands(lab);
  const records = ({ words }: Scene) =>
    Promise.all(words.map((word) => recordsOf(system, lab.target, word)));

  async function release({ convention, name, flags = [], keepsSession }: Subject, word: string) {
    const lock = fill(name, word);
    const selection = flags[0] === '--convention' ? flags : [];
    const { recognition } = await commands.peek(lock, ...selection);
    expect([recognition.convention, ...recognition.candidates]).toContain(convention);
    // The other tests write to the same release log.
    const result = await commands.forceRelease(lock, ...flags, '--override=not-many=a test run');
    expect(result).toMatchObject({ result: { outcome: 'released' } });
    if (keepsSession) expect(JSON.stringify(result)).toContain('is not notified');
  }

  /** What the old holder can still do when it resumes. */
  async function resume(holder: Jvm, scene: Scene) {
    holder.signal('SIGCONT');
    const passesCheck = await Promise.all(scene.holds.map((hold) => succeeds(hold.check())));
    const [before] = await records(scene);
    for (const hold of scene.holds) await succeeds(hold.release());
    const [after = []] = await records(scene);
    const removed = before?.filter((record) => !after.includes(record));
    return { passesCheck, removed, successorHolds: await succeeds(scene.successor.check()) };
  }

  const installed = new Map<Subject['driver'], Promise<ClientCommand>>();
  function install(driver: Subject['driver']) {
    const command = installed.get(driver) ?? Promise.resolve(drivers[driver](lab.lab));
    installed.set(driver, command);
    return command;
  }

  // Most of the time is spent waiting for leases.
  test.concurrent.for(subjects[system])('$convention: $driver $kind', async (subject, context) => {
    const start = async () => {
      const client = await startJvm(await install(subject.driver));
      context.onTestFinished(() => client.kill());
      return client;
    };
    const [holder, waiter] = await Promise.all([start(), start()]);
    const proceeds = ({ acquired }: Scene, ms: number) =>
      within(
        acquired.then(() => true),
        ms,
      );

    const ours = await setScene(subject, holder, waiter, leasesMs.long);
    await release(subject, ours.words[1]);
    expect(await proceeds(ours, 0), 'the waiter is blocked').toBeUndefined();
    await release(subject, ours.words[0]);
    expect(await proceeds(ours, handOverMs), 'the waiter proceeds').toBe(true);
    const left = (await records(ours)).map((one) =>
      subject.raisesCounter ? one.map(lowered) : one,
    );
    const afterRelease = await resume(holder, ours);

    const own = await setScene(subject, holder, waiter, leasesMs.short);
    if (subject.recovery !== undefined) {
      const operator = await start();
      for (const word of own.words) await operator.acquire(subject.recovery, word, leasesMs.long);
    }
    expect(await proceeds(own, 3 * handOverMs), 'the library recovers').toBe(true);
    if (subject.sweep !== undefined) await waiter.acquire(subject.sweep, own.words[1]);
    await context.expect.poll(() => records(own), { timeout: 10_000, interval: 250 }).toEqual(left);
    const afterExpiry = await resume(holder, own);
    if (subject.keepsSession) expect(afterExpiry.passesCheck).toEqual([false, false]);
    const unaware = subject.keepsSession && { passesCheck: [true, true] };
    expect(afterRelease).toEqual({ ...afterExpiry, ...unaware });
  });
});
