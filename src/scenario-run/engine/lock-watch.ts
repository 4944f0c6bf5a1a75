/**
 * Polls the lock during a run, independently of the workers. Records its holder, each grant in the
 * service's order, and how each grant ended.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { OwnerToken } from '../../locks/model/holder.ts';
import type {
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
} from '../../chaos/protocol/protocol.ts';
import type { HistoryRecorder } from '../../locks/history/recorder.ts';
import { expectedError, TargetError } from '../../base/domain/errors.ts';
import { retryWhile } from '../../base/platform/retry.ts';

export interface WatchedLock {
  readonly observer: LockObserver;
  readonly lock: string;
  /** Name of the service's witness, for the history. */
  readonly witness: string;
  readonly recorder: HistoryRecorder;
  readonly everyMs: number;
  /** How long a read is repeated while the service fails over. */
  readonly recoveryMs?: number | undefined;
  /** Ends those repetitions. */
  readonly signal?: AbortSignal | undefined;
}

const defaultRecoveryMs = 15_000;

/** A lock state that has a holder. */
export type SeenHold = Extract<ObservedState, { kind: 'held' }>;

export class LockWatch {
  readonly #watched: WatchedLock;
  readonly #grants = new Map<string, ObservedGrant>();
  readonly #ends = new Map<OwnerToken, ObservedEnd>();
  #last: ObservedState | undefined;
  #lastHold: SeenHold | undefined;
  readonly #holds = new Map<OwnerToken, SeenHold>();
  #polls: Promise<unknown> = Promise.resolve();
  #failure: unknown;
  #stopped = false;
  #loop: Promise<void> = Promise.resolve();

  constructor(watched: WatchedLock) {
    this.#watched = watched;
  }

  /** Begins polling. A poll that keeps failing ends the watch and is reported by `failure`. */
  start(): void {
    this.#loop = this.#pollLoop();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#loop;
  }

  /** Why the watch ended early, if it did. */
  get failure(): unknown {
    return this.#failure;
  }

  /** How the grant of `owner` ended, as far as seen. */
  endOf(owner: OwnerToken): ObservedEnd | undefined {
    return this.#ends.get(owner);
  }

  /** The most recently observed hold, even if it has ended. */
  get lastHold(): SeenHold | undefined {
    return this.#lastHold;
  }

  /** The last observation in which `owner` held the lock. */
  holdOf(owner: OwnerToken | undefined): SeenHold | undefined {
    return owner === undefined ? undefined : this.#holds.get(owner);
  }

  /** Every owner so far. One may hold the lock before its grant is logged, as under Redlock. */
  get owners(): readonly OwnerToken[] {
    return [...new Set([...this.grants.map(({ owner }) => owner), ...this.#holds.keys()])];
  }

  get grants(): readonly ObservedGrant[] {
    return [...this.#grants.values()];
  }

  /**
   * Polls once. With `always`, records the state even if it is unchanged.
   * @throws {TargetError} `observation-failed`
   */
  look(always = false): Promise<ObservedState> {
    const mine = this.#polls.then(() => this.#pollOnce(always));
    // A failure goes to its caller and must not block the next poll.
    this.#polls = mine.catch(() => undefined);
    return mine;
  }

  /** Does `work` while polling is suspended. It must not poll itself. */
  withoutPolling<T>(work: () => Promise<T>): Promise<T> {
    const mine = this.#polls.then(work);
    this.#polls = mine.catch(() => undefined);
    return mine;
  }

  /** Polls until `wanted` is true. Returns undefined after `withinMs`. */
  async until(
    wanted: (state: ObservedState) => boolean,
    withinMs: number,
    signal: AbortSignal,
  ): Promise<ObservedState | undefined> {
    const deadline = performance.now() + withinMs;
    for (;;) {
      const state = await this.look();
      if (wanted(state)) return state;
      if (performance.now() > deadline) return undefined;
      await delay(this.#watched.everyMs, undefined, { signal });
    }
  }

  /** Reads the remaining grants and records `read-to-end`. Call it after quiescence. */
  async settle(): Promise<void> {
    const state = await this.look(true);
    await this.#readGrants(state);
    const { lock, witness, recorder } = this.#watched;
    recorder.record({
      kind: 'observation',
      process: 'observer',
      source: 'service',
      fact: 'read-to-end',
      lock,
      witness,
    });
  }

  async #pollLoop(): Promise<void> {
    try {
      while (!this.#stopped) {
        await this.look();
        await delay(this.#watched.everyMs);
      }
    } catch (error) {
      this.#failure = error;
    }
  }

  /** Waits for a failover, unless the watch has already ended. */
  async #read<T>(read: () => Promise<T>): Promise<T> {
    const { recoveryMs = defaultRecoveryMs, signal } = this.#watched;
    const hasEnded = (): boolean =>
      this.#stopped || this.#failure !== undefined || signal?.aborted === true;
    const result = await retryWhile(
      () => read().catch(expectedError),
      (one) => one instanceof TargetError && !hasEnded(),
      recoveryMs,
    );
    if (result instanceof Error) throw result;
    return result;
  }

  async #pollOnce(always: boolean): Promise<ObservedState> {
    const state = await this.#read(() => this.#watched.observer.state(this.#watched.lock));
    const before = this.#last;
    this.#last = state;
    if (state.kind === 'held') {
      this.#lastHold = state;
      this.#holds.set(state.owner, state);
    }
    const changed = before === undefined || ownerOf(before) !== ownerOf(state);
    if (changed) await this.#readGrants(state);
    if (changed || always || wasLengthened(before, state)) this.#recordState(state);
    return state;
  }

  /** Records grants not seen before, and the end of each whose owner no longer holds. */
  async #readGrants(state: ObservedState): Promise<void> {
    const { observer, lock, witness, recorder } = this.#watched;
    const about = { kind: 'observation', process: 'observer', source: 'service', lock } as const;
    for (const grant of await this.#read(() => observer.grants(lock))) {
      const { owner, order } = grant;
      const fence = grant.fence === undefined ? {} : { fence: grant.fence };
      if (!this.#grants.has(owner)) {
        this.#grants.set(owner, grant);
        recorder.record({ ...about, fact: 'grant', owner, ...fence, order, witness });
      }
      if (owner === ownerOf(state) || this.#ends.has(owner)) continue;
      const end = await this.#read(() => observer.end(lock, owner));
      this.#ends.set(owner, end);
      const lapsed = end.cause === 'expired' || end.cause === 'session-ended';
      recorder.record({
        ...about,
        fact: lapsed ? 'expiry' : 'removal',
        owner,
        ...fence,
        cause: end.cause,
        ...(end.order === undefined ? {} : { order: end.order }),
        witness: end.witness,
      });
    }
  }

  #recordState(state: ObservedState): void {
    const { lock, recorder } = this.#watched;
    recorder.record({
      kind: 'observation',
      process: 'observer',
      source: 'service',
      fact: 'lock-state',
      lock,
      witness: (state.kind === 'absent' ? state.partial : undefined) ?? 'record',
      ...(state.kind === 'absent'
        ? { absent: true }
        : {
            owner: state.owner,
            ...(state.fence === undefined ? {} : { fence: state.fence }),
            ...(state.ttlMs === undefined ? {} : { ttlMs: state.ttlMs }),
          }),
    });
  }
}

function ownerOf(state: ObservedState): OwnerToken | undefined {
  return state.kind === 'held' ? state.owner : undefined;
}

/** Whether the TTL increased, which indicates a renewal. */
function wasLengthened(before: ObservedState | undefined, now: ObservedState): boolean {
  if (before?.kind !== 'held' || now.kind !== 'held') return false;
  return (now.ttlMs ?? 0) > (before.ttlMs ?? 0);
}
