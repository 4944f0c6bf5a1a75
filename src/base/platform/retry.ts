/** Repeats a request while a cluster fails over. */
import { setTimeout as delay } from 'node:timers/promises';

const pauseMs = 100;

/**
 * Starts no attempt after `withinMs`.
 * @param attempt gets the time that is left
 * @returns the last result
 */
export async function retryWhile<T>(
  attempt: (leftMs: number) => Promise<T>,
  isTemporary: (result: T) => boolean,
  withinMs: number,
): Promise<T> {
  const deadlineMs = performance.now() + withinMs;
  let result = await attempt(withinMs);
  while (isTemporary(result) && performance.now() < deadlineMs) {
    await delay(pauseMs);
    const leftMs = deadlineMs - performance.now();
    if (leftMs > 0) result = await attempt(leftMs);
  }
  return result;
}
