/**
 * Detects wall clock steps during a run, such as after a VM suspend or migration. Redis times
 * leases by the wall clock, but histories use the monotonic clock. A step makes leases expire early
 * or late, which is not a protocol defect.
 */
const everyMs = 100;
/** Smaller differences are rounding errors. NTP slews both clocks equally. */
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

  /** Returns the total clock step in ms, or undefined if there was none. */
  stop(): number | undefined {
    clearInterval(this.#timer);
    this.#poll();
    const byMs = this.#maxMs - this.#minMs;
    return byMs > minMs ? Math.round(byMs) : undefined;
  }

  /** Repeats a sample that was delayed, because the delay would look like a clock step. */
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
