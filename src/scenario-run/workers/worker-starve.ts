/** Blocks a worker's only thread while the process keeps running. */
import { existsSync } from 'node:fs';
import type { StarveMessage } from './worker-protocol.ts';

/** Spin only part of the time, to leave CPU for other processes. */
const busyMs = 3;
const idleMs = 9;

/** Returns when the file is removed, or after `atMostMs`. */
export function blockEventLoop({ untilGone, atMostMs }: StarveMessage): void {
  const nothing = new Int32Array(new SharedArrayBuffer(4));
  const deadline = performance.now() + atMostMs;
  while (existsSync(untilGone) && performance.now() < deadline) {
    const busyUntil = performance.now() + busyMs;
    while (performance.now() < busyUntil);
    // Sleeps without yielding to the event loop.
    Atomics.wait(nothing, 0, 0, idleMs);
  }
}
