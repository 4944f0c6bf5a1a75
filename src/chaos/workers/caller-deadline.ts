/**
 * How long somebody waits for a worker's result, counted from the worker's first try for the lock. Work
 * that cannot be done by then is not begun, although the lock is there.
 */
import type { InitMessage } from './worker-protocol.ts';

export class CallerDeadline {
  readonly #caller: InitMessage['caller'];
  #requestedNs: bigint | undefined;
  #untilNs = 0n;
  #enough = true;

  /** @param caller undefined: nobody waits */
  constructor(caller: InitMessage['caller']) {
    this.#caller = caller;
  }

  /** An acquire that was begun at `askedNs` has its answer. */
  answered(requestedNs: bigint, answer: 'granted' | 'busy' | 'other', nowNs: bigint): void {
    if (this.#caller === undefined) return;
    const firstNs = this.#requestedNs ?? requestedNs;
    // Who skips what is busy asks for other work next time.
    const over = answer === 'granted' || (answer === 'busy' && this.#caller.skips);
    this.#requestedNs = over ? undefined : firstNs;
    if (answer !== 'granted') return;
    this.#untilNs = firstNs + toNs(this.#caller.deadlineMs);
    this.#enough = this.#untilNs - nowNs >= toNs(this.#caller.workMs);
  }

  /** Why nothing may be begun; undefined: there is time. */
  doubt(nowNs: bigint): string | undefined {
    if (this.#caller === undefined) return undefined;
    if (nowNs > this.#untilNs) return "the caller's deadline has passed";
    return this.#enough ? undefined : 'too little time is left for the work';
  }
}

function toNs(ms: number): bigint {
  return BigInt(Math.round(ms)) * 1_000_000n;
}
