/** Waits that can be aborted or woken early. */
import { longestTimerMs } from './duration.ts';
import { Interrupted } from './errors.ts';

/**
 * Stops waiting when `signal` is aborted. The work itself is not canceled.
 * @param how the error details; the default, for reads, states that nothing was changed
 * @throws {Interrupted}
 */
export async function untilAborted<T>(
  work: Promise<T>,
  signal: AbortSignal,
  how: { readonly definite?: boolean } = { definite: true },
): Promise<T> {
  let onAbort: (() => void) | undefined;
  const cut = new Promise<never>((_, reject) => {
    onAbort = () => {
      reject(new Interrupted(how));
    };
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
  });
  try {
    return await Promise.race([work, cut]);
  } finally {
    if (onAbort !== undefined) signal.removeEventListener('abort', onAbort);
  }
}

/**
 * Replaces `AbortSignal.timeout`. In Node 20, that signal is garbage-collected and never fires if
 * only `AbortSignal.any` refers to it.
 */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => {
    controller.abort(new DOMException('the time limit was reached', 'TimeoutError'));
  }, ms).unref();
  return controller.signal;
}

/**
 * A signal for a request that only its timeout may end, such as a release whose outcome must be
 * known. Each call returns a new one, because a shared signal would collect listeners.
 */
export function neverAborted(): AbortSignal {
  return new AbortController().signal;
}

/** @throws {Interrupted} when `signal` is aborted before `ms` have passed */
export async function sleep(ms: number, signal: AbortSignal): Promise<void> {
  await new Wakeable(signal).sleep(ms);
}

/** A sleep that can be woken early. A wake-up between sleeps applies to the next one. */
export class Wakeable {
  readonly #signal: AbortSignal;
  #called = false;
  #wake: (() => void) | undefined;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  up(): void {
    this.#called = true;
    this.#wake?.();
  }

  /**
   * Sleeps until `ms` have passed or `up` is called.
   * @throws {Interrupted}
   */
  async sleep(ms: number): Promise<void> {
    if (!this.#called && ms > 0 && !this.#signal.aborted) await this.#rest(ms);
    this.#called = false;
    if (!this.#signal.aborted) return;
    throw new Interrupted({ definite: true });
  }

  /** Removes its timer and listener explicitly, because a watch can run for days. */
  #rest(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#signal.removeEventListener('abort', end);
        this.#wake = undefined;
        resolve();
      };
      const timer = setTimeout(end, Math.min(ms, longestTimerMs));
      this.#signal.addEventListener('abort', end, { once: true });
      this.#wake = end;
    });
  }
}
