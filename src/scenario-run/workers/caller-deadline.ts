/**
 * Tracks the caller's deadline, measured from the worker's first acquire attempt. Work that cannot
 * finish in time is not started, even with the lock held.
 */
import type { InitMessage } from './worker-protocol.ts';

export class CallerDeadline {
  readonly #caller: InitMessage['caller'];
  #requestedNs: bigint | undefined;
  #untilNs = 0n;
  #enough = true;

  /** @param caller undefined if there is no deadline */
  constructor(caller: InitMessage['caller']) {
    this.#caller = caller;
  }

  /** Records the reply to an acquire that started at `requestedNs`. */
  answered(requestedNs: bigint, answer: 'granted' | 'busy' | 'other', nowNs: bigint): void {
    if (this.#caller === undefined) return;
    const firstNs = this.#requestedNs ?? requestedNs;
    // A caller that skips a busy lock gets a new deadline on its next attempt.
    const over = answer === 'granted' || (answer === 'busy' && this.#caller.skips);
    this.#requestedNs = over ? undefined : firstNs;
    if (answer !== 'granted') return;
    this.#untilNs = firstNs + toNs(this.#caller.deadlineMs);
    this.#enough = this.#untilNs - nowNs >= toNs(this.#caller.workMs);
  }

  /** Returns the reason not to start work, or undefined if there is enough time. */
  doubt(nowNs: bigint): string | undefined {
    if (this.#caller === undefined) return undefined;
    if (nowNs > this.#untilNs) return "the caller's deadline has passed";
    return this.#enough ? undefined : 'too little time is left for the work';
  }
}

function toNs(ms: number): bigint {
  return BigInt(Math.round(ms)) * 1_000_000n;
}
