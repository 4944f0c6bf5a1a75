/** Waits for a fault's effect, with a deadline. */
import { setTimeout as delay } from 'node:timers/promises';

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
