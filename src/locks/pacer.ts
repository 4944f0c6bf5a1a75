/** Limits the rate of reads. */
import { sleep } from '../base/domain/waiting.ts';

/** Waits so that no more than `perSecond` are read on average since the start. */
export function pacer(
  perSecond: number | undefined,
  signal: AbortSignal,
): (read: number) => Promise<void> {
  if (perSecond === undefined) return () => Promise.resolve();
  const start = performance.now();
  let total = 0;
  return async (read) => {
    total += read;
    const waitMs = start + (total / perSecond) * 1000 - performance.now();
    if (waitMs > 0) await sleep(waitMs, signal);
  };
}
