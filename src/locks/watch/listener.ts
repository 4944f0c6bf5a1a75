/** Keeps a backend's follower listening: opened before a whole look, and again after it was lost. */
import type { LockFollower, ReportedByServer } from '../backend.ts';
import type { LockRef } from '../../domain/lock/lock.ts';

/** A server that drops its listeners is not asked again at once. */
const againMs = 1000;

export class Listener {
  readonly #follower: LockFollower | undefined;
  readonly #on: { readonly touched: (ref: LockRef) => void; readonly lost: () => void };
  #reported: ReportedByServer = 'nothing';
  #end: AbortController | undefined;
  #againAtMs = 0;

  constructor(
    follower: LockFollower | undefined,
    on: { readonly touched: (ref: LockRef) => void; readonly lost: () => void },
  ) {
    this.#follower = follower;
    this.#on = on;
  }

  /** What the server tells at present. */
  get told(): ReportedByServer {
    return this.#reported;
  }

  get follower(): LockFollower | undefined {
    return this.#follower;
  }

  /** Listens from here on, if it does not. @throws {FencepostError} when the server is away */
  async start(signal: AbortSignal): Promise<void> {
    if (this.#follower === undefined || this.#end !== undefined) return;
    if (performance.now() < this.#againAtMs) return;
    this.#againAtMs = performance.now() + againMs;
    const end = new AbortController();
    this.#end = end;
    try {
      const reported = await this.#follower.listen(
        {
          touched: this.#on.touched,
          lost: () => {
            if (this.#end !== end) return;
            this.stop();
            this.#on.lost();
          },
        },
        AbortSignal.any([signal, end.signal]),
      );
      // It may have been lost by now.
      if (this.#end === end) this.#reported = reported;
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  stop(): void {
    this.#end?.abort();
    this.#end = undefined;
    this.#reported = 'nothing';
  }
}
