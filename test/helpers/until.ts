/** Polls for a condition with a deadline. Tests should use this instead of fixed sleeps. */
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Polls until the result is neither false nor undefined.
 * @throws {Error} naming `what` on timeout
 */
export async function until<T>(
  what: string,
  ask: () => T | Promise<T>,
  timeoutMs = 30_000,
): Promise<Exclude<T, false | undefined>> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const answer = await ask();
    if (answer !== false && answer !== undefined) return answer as Exclude<T, false | undefined>;
    if (performance.now() > deadline) throw new Error(`gave up waiting until ${what}`);
    await sleep(15);
  }
}
