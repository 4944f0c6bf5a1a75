/** Keeps client tracking running on every primary, and reports whenever it is not. */
import { setMaxListeners } from 'node:events';
import type { FencepostError } from '../../../../base/domain/errors.ts';
import { sleep, untilAborted, Wakeable } from '../../../../base/domain/waiting.ts';
import type { TrackingStatus } from '../../../../locks/backend.ts';
import type { KeyTracking, RedisConnection } from '../../client/connection.ts';
import { isAclRefusal, rootCause, tolerated } from '../../client/errors.ts';
import { isRejection } from '../../client/support.ts';
import { bufferProblem } from './buffer-limit.ts';
import type { TrackedPrefixes } from './prefixes.ts';
import type { Primaries } from './primaries.ts';

interface TrackerEvents {
  /** @param mayRepeat another socket may report the same write */
  readonly written: (key: Buffer, mayRepeat: boolean) => void;
  readonly status: (status: TrackingStatus, lostSinceMs?: number) => void;
}

type Sockets = Map<RedisConnection, KeyTracking>;

const checkEveryMs = 500;
/** Above this rate, tracking and the reads that follow it would slow the server down. */
export const maxWritesPerSecond = 10_000;
/** A burst may use the allowance of this period. */
const windowMs = 2000;
const retryMs = { failure: 250, overload: 10_000, refusal: 60_000 };

export class KeyTracker {
  /** False if the server would buffer too much for a subscriber that stops reading. */
  maySubscribe = true;
  readonly #primaries: Primaries;
  readonly #prefixes: TrackedPrefixes;
  readonly #on: TrackerEvents;
  readonly #signal: AbortSignal;
  readonly #wake: Wakeable;
  #sockets: Sockets = new Map();
  #prefixVersion = -1;
  #problem: string | undefined;
  #retryAtMs = 0;
  /** Every write before this time was reported. */
  #confirmedMs = 0;
  #window = { endMs: 0, writes: 0 };
  /** An unexpected error in the background, which `catchUp` throws. */
  #failure: { readonly error: unknown } | undefined;

  constructor(
    primaries: Primaries,
    prefixes: TrackedPrefixes,
    on: TrackerEvents,
    signal: AbortSignal,
  ) {
    this.#primaries = primaries;
    this.#prefixes = prefixes;
    this.#on = on;
    this.#signal = signal;
    this.#wake = new Wakeable(signal);
    // Each request to a primary adds a listener.
    setMaxListeners(0, signal);
  }

  get isActive(): boolean {
    return this.#sockets.size > 0;
  }

  /** Resolves after the first attempt, and continues until the signal is aborted. */
  async start(): Promise<void> {
    this.#signal.addEventListener('abort', () => {
      this.#suspend('the subscription was lost', Infinity);
    });
    await untilAborted(this.#check(), this.#signal);
    this.#supervise().catch((error: unknown) => {
      if (!this.#signal.aborted) this.#failure = { error };
    });
  }

  /** Applies new prefixes without waiting for the next check. */
  refresh(): void {
    if (this.#prefixVersion !== this.#prefixes.version) this.#wake.up();
  }

  /** Waits until these primaries have reported all earlier writes, or tracking is suspended. */
  async catchUp(primaries: Iterable<RedisConnection>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    const sockets = this.#sockets;
    try {
      const replies = [...primaries].flatMap((primary) => sockets.get(primary)?.catchUp() ?? []);
      await untilAborted(Promise.all(replies), this.#signal);
    } catch (error) {
      if (sockets === this.#sockets) this.#fail(tolerated(error));
    }
  }

  async #supervise(): Promise<never> {
    for (;;) {
      await this.#wake.sleep(checkEveryMs);
      await sleep(this.#retryAtMs - performance.now(), this.#signal);
      await this.#check();
    }
  }

  async #check(): Promise<void> {
    const startedMs = performance.now();
    try {
      if (this.isActive) {
        await Promise.all([
          this.#primaries.confirm(this.#signal),
          this.catchUp(this.#sockets.keys()),
        ]);
        if (this.#prefixVersion !== this.#prefixes.version)
          await this.#open([...this.#sockets.keys()]);
        // The news of a failover takes time to reach the server that was queried.
        this.#confirmedMs = Math.max(this.#confirmedMs, startedMs - checkEveryMs);
      } else await this.#resume();
    } catch (error) {
      if (!this.#signal.aborted) this.#fail(tolerated(error));
    }
  }

  async #resume(): Promise<void> {
    if (this.#prefixes.status.prefixes.length === 0) {
      this.#suspend('no key prefix is known yet; specify a pattern that begins with one', 0);
      return;
    }
    const primaries = await this.#primaries.discover(this.#signal);
    await this.#primaries.confirm(this.#signal);
    const problems = await Promise.all(primaries.map((one) => bufferProblem(one, this.#signal)));
    const problem = problems.find((one) => one !== undefined);
    this.maySubscribe = problem === undefined;
    this.#confirmedMs = performance.now();
    if (problem === undefined) await this.#open(primaries);
    else this.#suspend(problem, retryMs.refusal);
  }

  /** A subscribed socket cannot add prefixes, so new sockets replace the current ones. */
  async #open(primaries: readonly RedisConnection[]): Promise<void> {
    const { keys, status, version } = this.#prefixes;
    const previous = this.#sockets;
    const sockets: Sockets = new Map();
    const results = await Promise.allSettled(
      primaries.map(async (primary) => {
        const socket = await primary.trackKeys((written) => {
          this.#receive(written, sockets !== this.#sockets);
        }, keys);
        sockets.set(primary, socket);
        await Promise.all([socket.catchUp(), previous.get(primary)?.catchUp()]);
      }),
    );
    const failed = results.find((result) => result.status === 'rejected');
    const isWanted = sockets.size > 0 && previous === this.#sockets && !this.#signal.aborted;
    if (failed !== undefined || !isWanted) {
      closeAll(sockets);
      if (failed !== undefined) throw failed.reason;
      return;
    }
    closeAll(previous);
    this.#sockets = sockets;
    this.#prefixVersion = version;
    this.#problem = undefined;
    this.#on.status(status);
  }

  #receive(keys: readonly Buffer[] | null, mayRepeat: boolean): void {
    if (!this.isActive) return;
    if (keys === null) {
      this.#suspend('a database was flushed', 0);
      return;
    }
    const nowMs = performance.now();
    if (nowMs > this.#window.endMs) this.#window = { endMs: nowMs + windowMs, writes: 0 };
    this.#window.writes += keys.length;
    if (this.#window.writes > (maxWritesPerSecond * windowMs) / 1000) {
      const problem = `more than ${maxWritesPerSecond} writes per second to the tracked keys; specify a pattern with a longer prefix`;
      this.#suspend(problem, retryMs.overload);
    } else for (const key of keys) this.#on.written(key, mayRepeat);
  }

  #fail(error: FencepostError): void {
    const reply = rootCause(error).message;
    if (isAclRefusal(error)) {
      const rules = '+client|id +client|tracking +subscribe +ping &__redis__:invalidate';
      this.#suspend(`client tracking requires ${rules} (${reply})`, retryMs.refusal);
    } else if (isRejection(error)) {
      this.#suspend(`the server does not support client tracking (${reply})`, retryMs.refusal);
    } else this.#suspend(`client tracking was interrupted: ${error.message}`, retryMs.failure);
  }

  #suspend(problem: string, forMs: number): void {
    const lostSinceMs = this.isActive ? this.#confirmedMs : undefined;
    closeAll(this.#sockets);
    this.#sockets = new Map();
    this.#retryAtMs = Math.max(this.#retryAtMs, performance.now() + forMs);
    if (problem === this.#problem) return;
    this.#problem = problem;
    this.#on.status({ prefixes: [], complete: false, problem }, lostSinceMs);
  }
}

function closeAll(sockets: Sockets): void {
  for (const socket of sockets.values()) socket.close();
}
