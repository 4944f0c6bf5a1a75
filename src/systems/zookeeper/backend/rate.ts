/** Limits the number of requests per second. */
import { sleep } from '../../../base/domain/waiting.ts';

/** Each call waits for its turn; without a limit it returns at once. */
export function rateLimiter(
  perSecond: number | undefined,
  signal: AbortSignal,
): () => Promise<void> {
  if (perSecond === undefined) return () => Promise.resolve();
  const gapMs = 1000 / perSecond;
  let nextAt = performance.now();
  return async () => {
    const waitMs = nextAt - performance.now();
    nextAt = Math.max(nextAt, performance.now()) + gapMs;
    if (waitMs > 1) await sleep(waitMs, signal);
  };
}
