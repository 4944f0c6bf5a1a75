/** Waits for a fault's effect, with a deadline. */
import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import type { Wakeable } from '../domain/waiting.ts';

/**
 * Polls `request` until it returns true. Always polls at least once.
 * @returns whether it returned true in time
 * @throws {Error} `AbortError` if `signal` aborts between polls
 */
export async function untilTrue(
  request: () => boolean | Promise<boolean>,
  withinMs: number,
  signal?: AbortSignal,
  requestIntervalMs = 20,
): Promise<boolean> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    if (await request()) return true;
    if (performance.now() > deadline) return false;
    await delay(requestIntervalMs, undefined, { signal });
  }
}

/**
 * Like `untilTrue`, but checks `condition` only when `changed` is woken, and at the deadline.
 * @throws {Interrupted} if the signal of `changed` aborts
 */
export async function untilEvent(
  condition: () => boolean,
  withinMs: number,
  changed: Wakeable,
): Promise<boolean> {
  const deadline = performance.now() + withinMs;
  while (!condition()) {
    if (performance.now() >= deadline) return false;
    await changed.sleep(deadline - performance.now());
    // The source of the event first finishes its step, such as forwarding a reply.
    await setImmediate();
  }
  return true;
}

/** Like `untilTrue`, but polls until `request` returns a value. Undefined after the deadline. */
export async function untilFound<T>(
  request: () => Promise<T | undefined>,
  withinMs: number,
  signal: AbortSignal,
): Promise<T | undefined> {
  let found: T | undefined;
  await untilTrue(async () => (found = await request()) !== undefined, withinMs, signal);
  return found;
}
