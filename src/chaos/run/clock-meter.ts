/**
 * Measures whether the clock of this machine was set during a run, as after a suspended or migrated
 * virtual machine. Redis counts leases by it, and a history by the monotonic clock, so that a lease
 * ends early or late by as much, and what follows is the doing of no protocol.
 */
const everyMs = 100;
/** Below it is the rounding of both clocks. NTP slews both alike. */
const leastMs = 2;

export class ClockMeter {
  readonly #wallMs: () => number;
  readonly #timer: NodeJS.Timeout;
  #leastMs = Infinity;
  #mostMs = -Infinity;

  constructor(wallMs = Date.now) {
    this.#wallMs = wallMs;
    this.#look();
    this.#timer = setInterval(() => {
      this.#look();
    }, everyMs).unref();
  }

  /** By how many ms it was set in all; undefined: it ran on. */
  stop(): number | undefined {
    clearInterval(this.#timer);
    this.#look();
    const byMs = this.#mostMs - this.#leastMs;
    return byMs > leastMs ? Math.round(byMs) : undefined;
  }

  /** A look in which this process was held up would tell a step that was none. */
  #look(): void {
    for (;;) {
      const before = performance.now();
      const wallMs = this.#wallMs();
      const after = performance.now();
      if (after - before > 0.5) continue;
      this.#leastMs = Math.min(this.#leastMs, wallMs - after);
      this.#mostMs = Math.max(this.#mostMs, wallMs - after);
      return;
    }
  }
}
