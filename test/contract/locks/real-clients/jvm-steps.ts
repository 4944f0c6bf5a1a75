/** The checks that apply to every kind of lock that a JVM holds. */
import { expect } from 'vitest';
import { until } from '../../../helpers/until.ts';
import { noteCodes, waiterCount, type Commands, type LockJson } from './commands.ts';
import type { Jvm } from './jvm.ts';

/** Longer than any test, so a waiter proceeds only if it polls or is notified. */
export const longLeaseMs = 3_600_000;

export interface Subject {
  /** The kind and name for the driver. */
  readonly kind: string;
  readonly key: string;
  /** The name that fencepost prints. */
  readonly name: string;
  readonly convention: string;
  /** The kind that blocks on this one. Default: the same kind. */
  readonly waiterKind?: string;
  /** Waiters leave no record on the server. */
  readonly hidesWaiters?: true;
  readonly holds?: number;
  readonly state?: string;
}

export async function hold(
  jvm: Jvm,
  { kind, key, holds = 1 }: Subject,
  leaseMs = 0,
): Promise<string> {
  const thread = jvm.thread();
  for (let count = 1; count < holds; count += 1) await thread.acquire(kind, key, leaseMs);
  return thread.acquire(kind, key, leaseMs);
}

/** Checks `ls`, `show`, `history` and `clean` for a lock with one holder. */
export async function expectHeld(
  commands: Commands,
  subject: Subject,
  owner: string,
): Promise<void> {
  const { name, convention, holds = 1, state = 'held' } = subject;
  const lock = { name, state, recognition: { convention }, holders: { value: [{ owner, holds }] } };
  const [listed, shown, history, cleaned] = await Promise.all([
    commands.ls(name),
    commands.peek(name),
    commands.history(name),
    commands.clean(name),
  ]);
  expect(listed).toMatchObject([lock]);
  expect(shown).toMatchObject(lock);
  expect(history).toMatchObject([
    { owner: { value: owner }, ended: { how: state === 'held' ? 'holding' : 'unknown' } },
  ]);
  expect(cleaned.stderr).toMatch(/nothing is left to clean|leaves no queue/);
}

/** A renewing holder is alive, and its release is refused. */
export async function expectAlive(
  commands: Commands,
  name: string,
  ...flags: readonly string[]
): Promise<void> {
  const [shown, plan] = await Promise.all([
    commands.show(name, ...flags),
    commands.run('release', name, ...flags),
  ]);
  expect(shown.liveness?.verdict, name).toBe('alive');
  expect(plan.code).toBe(5);
  expect(plan.refusedBy).toContain('no-renewal');
}

export function expectNotCalledDead(lock: LockJson): void {
  expect(lock.liveness?.verdict, lock.name).toBe('undecided');
  expect(noteCodes(lock)).not.toContain('dead-holder');
}

/** Blocks a thread of `waiter` on the lock, releases the lock, and expects the thread to proceed. */
export async function expectHandOver(
  commands: Commands,
  subject: Subject,
  waiter: Jvm,
): Promise<void> {
  const { name, kind, key, waiterKind = kind } = subject;
  let next: string | undefined;
  const acquired = waiter.acquire(waiterKind, key, longLeaseMs).then((owner) => (next = owner));
  const watch = commands.watch(name);
  await watch.sees(name, { kind: 'seen' });
  if (subject.hidesWaiters !== true)
    await until(`${name} has a waiter`, async () => waiterCount(await commands.peek(name)) === 1);
  expect(next).toBeUndefined();

  expect(await commands.forceRelease(name)).toMatchObject({
    code: 0,
    result: { outcome: 'released' },
  });
  await Promise.race([acquired, until(`the waiter has ${name}`, () => next !== undefined)]);
  await watch.sees(name, { owner: next });
}
