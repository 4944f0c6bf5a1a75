/** Maintains a backend's change subscription. Subscribes before a full listing and after a loss. */
import type { LockFollower, ReportedByServer, FollowerEvents } from '../../locks/backend.ts';

/** The minimum time between subscription attempts. */
const againMs = 1000;

export class ChangeListener {
  readonly #follower: LockFollower | undefined;
  readonly #on: FollowerEvents;
  #reported: ReportedByServer = 'nothing';
  #end: AbortController | undefined;
  #againAtMs = 0;

  constructor(follower: LockFollower | undefined, on: FollowerEvents) {
    this.#follower = follower;
    this.#on = on;
  }

  /** The changes that the server currently reports. */
  get told(): ReportedByServer {
    return this.#reported;
  }

  get follower(): LockFollower | undefined {
    return this.#follower;
  }

  /**
   * Subscribes, unless already subscribed.
   * @throws {FencepostError} if the server is unreachable
   */
  async start(signal: AbortSignal): Promise<void> {
    if (this.#follower === undefined || this.#end !== undefined) return;
    if (performance.now() < this.#againAtMs) return;
    this.#againAtMs = performance.now() + againMs;
    const end = new AbortController();
    this.#end = end;
    try {
      const reported = await this.#follower.listen(
        {
          ...this.#on,
          lost: () => {
            if (this.#end !== end) return;
            this.stop();
            this.#on.lost();
          },
        },
        AbortSignal.any([signal, end.signal]),
      );
      // The subscription may already have been lost.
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
