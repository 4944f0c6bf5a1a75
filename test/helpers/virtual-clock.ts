/** Vitest's fake timers for one test. `performance.now()` starts at 0. */
import { syncBuiltinESMExports } from 'node:module';
import type { TimerOptions } from 'node:timers';
import timers from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';

export function useVirtualClock(...more: ('setInterval' | 'clearInterval')[]): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date', ...more] });
  // The fake timers do not cover node:timers/promises. Its named imports change only after a sync.
  const real = { setTimeout: timers.setTimeout };
  Object.assign(timers, { setTimeout: sleep });
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.useRealTimers();
    Object.assign(timers, real);
    syncBuiltinESMExports();
  });
}

/** Runs the timers until `work` has settled. Time stands still while anything else can run. */
export async function advanceUntil<T>(work: Promise<T>): Promise<T> {
  const state = { settled: false };
  const settle = (): boolean => (state.settled = true);
  work.then(settle, settle);
  for (;;) {
    // The second turn is for code that waits for `setImmediate`.
    await timers.setImmediate();
    await timers.setImmediate();
    if (state.settled) return work;
    if (vi.getTimerCount() === 0) throw new Error(`still waiting at ${performance.now()} ms`);
    vi.advanceTimersToNextTimer();
  }
}

export function sleep(ms: number, _value?: undefined, options?: TimerOptions): Promise<void> {
  const signal = options?.signal;
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      clearTimeout(timer);
      reject(new DOMException('The operation was aborted', 'AbortError'));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort);
      resolve();
    }, ms);
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}
