/** Lets the engine sleep until its next decision: until an instance emits an event, or a time has passed. */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { Wakeable } from '../../base/domain/waiting.ts';
import { pollStepMs } from '../testbed/timing.ts';

export class Wakeups extends Wakeable {
  #dueMs = Infinity;

  /** Whether `forMs` have passed since `sinceMs`. If not, the condition that asks is checked again when they have. */
  hasPassed(sinceMs: number, forMs: number): boolean {
    if (performance.now() - sinceMs >= forMs) return true;
    this.#dueMs = Math.min(this.#dueMs, sinceMs + forMs);
    return false;
  }

  /** Checks the condition again at the next step, because it depends on something that emits no event. */
  poll(): void {
    this.#dueMs = 0;
  }

  /**
   * Checks `condition` at once, and then at the first step after each wake-up. A burst of requests costs one check.
   * Only one call may wait at a time.
   * @param condition must read the time only through `hasPassed`
   * @returns whether it became true in time
   */
  async until(condition: () => boolean | Promise<boolean>, withinMs: number): Promise<boolean> {
    const deadlineMs = performance.now() + withinMs;
    for (;;) {
      this.#dueMs = deadlineMs;
      if (await condition()) return true;
      if (performance.now() > deadlineMs) return false;
      await sleep(pollStepMs);
      const polledMs = performance.now();
      await this.sleep(this.#dueMs - polledMs);
      const pastStepMs = Math.floor(performance.now() - polledMs) % pollStepMs;
      await (pastStepMs > 0 ? sleep(pollStepMs - pastStepMs) : setImmediate());
      // The next check also covers the events since the wake-up.
      await this.sleep(0);
    }
  }
}
