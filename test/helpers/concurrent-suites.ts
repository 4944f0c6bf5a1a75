/** Concurrency for suites that mostly wait for leases and timeouts. */
import { describe, vi } from 'vitest';

/** Limits how many concurrent suites or tests of this file run at once. */
export function limitConcurrency(atOnce: number): void {
  vi.setConfig({ maxConcurrency: atOnce });
}

/**
 * Registers a suite that runs concurrently with adjacent suites of this kind. Its own tests run in
 * order. It must start its own servers, and cannot use the global `onTestFinished`.
 */
export function describeConcurrently(title: string, body: () => void): void {
  // With more, workers miss their short leases on two cores.
  limitConcurrency(3);
  describe(title, { concurrent: true }, () => {
    describe('in order', { concurrent: false }, body);
  });
}
