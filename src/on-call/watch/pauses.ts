/** Notices that this process was not running, as after SIGSTOP or while its machine was suspended. */

const sampleMs = 1000;
const minPauseMs = 4000;

export class PauseDetector {
  /** On the wall clock, because the monotonic clock stops with the machine. */
  #tickedMs = Date.now();
  #pausedSinceMs: number | undefined;
  readonly #timer = setInterval(() => {
    this.#sample();
  }, sampleMs).unref();

  /** Returns the monotonic start of the first pause since the previous call. */
  take(): number | undefined {
    this.#sample();
    const sinceMs = this.#pausedSinceMs;
    this.#pausedSinceMs = undefined;
    return sinceMs;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const elapsedMs = Date.now() - this.#tickedMs;
    if (elapsedMs > minPauseMs) this.#pausedSinceMs ??= performance.now() - elapsedMs;
    this.#tickedMs += elapsedMs;
  }
}
