/** Shared steps for real clients: plan a release, force it, and check that the waiter acquires. */
import { expect } from 'vitest';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import type { Client } from './client-program.ts';
import type { Executed, Operator, Plan } from './operator.ts';

export interface HandedOver {
  readonly plan: Plan;
  readonly done: Executed;
  /** The waiter's output after it acquired the lock, without the `begins` prefix. */
  readonly next: string;
}

/**
 * Releases the lock and waits for the waiter, which must not hold it yet. The plan must delete only
 * `record` and send no notifications, because these clients poll or watch.
 */
export async function handOver(
  operator: Operator,
  lock: LockDetail,
  to: {
    readonly waiter: Client;
    readonly record: string;
    readonly begins?: string;
  },
): Promise<HandedOver> {
  const { waiter, record, begins = 'holds ' } = to;
  expect(await operator.liveness(lock)).not.toMatch(/dead/);
  const plan = await operator.plan(lock);
  // Renewals were not observed, and these owners are either connected or cannot be looked up.
  expect(plan.refusedBy).toEqual(['no-renewal', 'owner-connection']);
  expect(plan.preview).toMatchObject({ deletes: [{ record }], wakes: [] });
  expect(waiter.said().filter((line) => line.startsWith(begins))).toEqual([]);

  const done = await operator.execute(lock, plan.refusedBy);
  const next = await waiter.says(begins);
  expect(done.result.outcome).toBe('released');
  return { plan, done, next };
}
