/** Measures how long the machine keeps this process from running its timers. */

interface Stall {
  readonly atMs: number;
  readonly lateMs: number;
}

const resolutionMs = 10;

export class EventLoopLag {
  readonly #timer = setInterval(() => {
    this.#sample();
  }, resolutionMs).unref();
  readonly #startedMs = performance.now();
  #lastSampleMs = this.#startedMs;
  #maxMs = 0;
  readonly #stalls: Stall[] = [];

  /** @returns the longest delay in ms */
  stop(): number {
    clearInterval(this.#timer);
    this.#sample();
    return Math.round(this.#maxMs);
  }

  /** The largest sum of delays in a period of `windowMs`, excluding normal timer jitter. */
  totalWithin(windowMs: number): number {
    const window: Stall[] = [];
    let [sumMs, maxMs] = [0, 0];
    for (const stall of this.#stalls) {
      window.push(stall);
      sumMs += stall.lateMs;
      while ((window[0] ?? stall).atMs < stall.atMs - windowMs)
        sumMs -= window.shift()?.lateMs ?? 0;
      maxMs = Math.max(maxMs, sumMs);
    }
    return Math.round(maxMs);
  }

  /** The share of its time, from 0 to 1, that those delays have taken. */
  get stalledShare(): number {
    return this.totalWithin(Infinity) / Math.max(1, this.#lastSampleMs - this.#startedMs);
  }

  #sample(): void {
    const nowMs = performance.now();
    const lateMs = nowMs - this.#lastSampleMs - resolutionMs;
    this.#lastSampleMs = nowMs;
    this.#maxMs = Math.max(this.#maxMs, lateMs);
    if (lateMs > resolutionMs) this.#stalls.push({ atMs: nowMs, lateMs });
  }
}
