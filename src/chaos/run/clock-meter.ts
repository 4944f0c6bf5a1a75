/**
 * Measures whether the clock of this machine was set during a run, as after a suspended or migrated
 * virtual machine. Redis counts leases by it, and a history by the monotonic clock, so that a lease
 * ends early or late by as much, and what follows is the doing of no protocol.
 */
const everyMs = 100;
/** Below it is the rounding of both clocks. NTP slews both alike. */
const minMs = 2;

export class ClockMeter {
  readonly #wallMs: () => number;
  readonly #timer: NodeJS.Timeout;
  #minMs = Infinity;
  #maxMs = -Infinity;

  constructor(wallMs = Date.now) {
    this.#wallMs = wallMs;
    this.#poll();
    this.#timer = setInterval(() => {
      this.#poll();
    }, everyMs).unref();
  }

  /** By how many ms it was set in all; undefined: it ran on. */
  stop(): number | undefined {
    clearInterval(this.#timer);
    this.#poll();
    const byMs = this.#maxMs - this.#minMs;
    return byMs > minMs ? Math.round(byMs) : undefined;
  }

  /** A poll in which this process was held up would tell a step that was none. */
  #poll(): void {
    for (;;) {
      const before = performance.now();
      const wallMs = this.#wallMs();
      const after = performance.now();
      if (after - before > 0.5) continue;
      this.#minMs = Math.min(this.#minMs, wallMs - after);
      this.#maxMs = Math.max(this.#maxMs, wallMs - after);
      return;
    }
  }
}
