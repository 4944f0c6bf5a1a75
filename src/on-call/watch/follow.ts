/**
 * Follows a target's locks with an initial listing, server notifications and rate-limited rereads.
 * Waits for an unreachable target to return, and reports the gap with the next poll.
 */
import { setTimeout as delay } from 'node:timers/promises';

import type { Backend, LockFollower, LockQuery, RereadNotes } from '../../locks/backend.ts';
import {
  FencepostError,
  PermissionError,
  TargetError,
  expectedError,
  Interrupted,
} from '../../base/domain/errors.ts';
import type { LockRef, LockSnapshot } from '../../locks/model/lock.ts';
import { sleep, Wakeable } from '../../base/domain/waiting.ts';
import { FollowedLocks } from './followed-locks.ts';
import { ChangeListener } from './listener.ts';
import type { Observation } from './observation.ts';
import { TrackedWrites } from './tracked-writes.ts';
import { Appearances } from './appearances.ts';
import { PauseDetector } from './pauses.ts';

export interface FollowOptions {
  readonly query: LockQuery;
  /** The poll interval for locks without server notifications. */
  readonly everyMs: number;
  /** The maximum number of locks to follow, which bounds memory use. */
  readonly limit: number;
  /** Limits the reread rate, if lower than the backend's own limit. */
  readonly rereadsPerSecond?: number;
  /** Keys (`lockKey`) of the locks on screen, which are read first. */
  readonly visible?: () => Iterable<string>;
  /** For how long to leave a lock unread while the server reports its writes. Reads can hide its waiters. */
  readonly restMs?: (key: string) => number;
  /** Called with the reason when the target fails, and with undefined when it recovers. */
  readonly onTrouble?: (reason: string | undefined) => void;
  /** Called when locks are ignored because of `limit`. */
  readonly onLimit?: () => void;
}

/** Defaults for a watch without a live screen. */
export const followDefaults = { everyMs: 1000, limit: 10_000 } as const;

/**
 * Polls indefinitely. The first poll and some later ones are full listings. The rest contain only
 * reread locks (`complete` is false) and list deleted ones in `gone`.
 * @throws {FencepostError} if the first poll fails; later failures are retried
 * @throws {Interrupted} when `signal` is aborted
 */
export async function* follow(
  backend: Backend,
  options: FollowOptions,
  signal: AbortSignal,
): AsyncGenerator<Observation> {
  const pursuit = new Pursuit(backend, options, signal);
  let begun = false;
  let seenMs = performance.now();
  let failures = 0;
  let reason: string | undefined;
  try {
    for (;;) {
      try {
        const poll = await pursuit.next();
        const result = reason === undefined ? poll : afterOutage(poll, seenMs, reason);
        if (reason !== undefined) options.onTrouble?.(undefined);
        [begun, failures, reason, seenMs] = [true, 0, undefined, poll.endedMs];
        yield result;
      } catch (error) {
        if (!begun || !isOutage(error) || signal.aborted) throw error;
        if (reason === undefined) options.onTrouble?.(error.message);
        reason ??= error.message;
        failures += 1;
        pursuit.startAgain();
        await sleep(backOffMs(failures), signal);
      }
    }
  } finally {
    pursuit.stop();
  }
}

function afterOutage(poll: Observation, seenMs: number, reason: string): Observation {
  return { ...poll, gap: { sinceMs: Math.min(seenMs, poll.gap?.sinceMs ?? Infinity), reason } };
}

function isOutage(error: unknown): error is FencepostError {
  return error instanceof TargetError || error instanceof PermissionError;
}

function backOffMs(failures: number): number {
  return Math.min(5000, 250 * 2 ** (failures - 1));
}

/** The minimum time between polls, because notifications arrive in bursts. */
const quietMs = 200;
/**
 * The same for tracked locks, whose holder must be read before it releases the lock. Each read has
 * a fixed cost, so the time grows with the number of locks that were written before the last one.
 */
const trackedQuiet = { minMs: 10, perLockMs: 0.25, maxMs: 20 };
/** With tracking, an empty poll at this interval shows that the watch was running. */
const heartbeatMs = 500;
/** Listings use at most 1/listShare of the time. */
const listShare = 20;
/** With server notifications, listings are only a periodic safety check. */
const auditMs = 60_000;
/** A listing reads resting locks too. A client that retries at a round interval cannot always coincide with it. */
const restingListMs = 23_000;

/** Schedules reads. Errors propagate to the caller, which decides when to retry. */
class Pursuit {
  readonly #backend: Backend;
  readonly #options: FollowOptions;
  readonly #signal: AbortSignal;
  readonly #locks: FollowedLocks;
  readonly #wake: Wakeable;
  readonly #listener: ChangeListener;
  readonly #writes = new TrackedWrites();
  readonly #appearances = new Appearances();
  readonly #pauses = new PauseDetector();
  #whole = true;
  #lookedMs = 0;
  #trackedQuietMs = trackedQuiet.minMs;
  #listAtMs = 0;
  /** An unexpected error from a background listing, which `next` throws. */
  #failure: { readonly error: unknown } | undefined;

  constructor(backend: Backend, options: FollowOptions, signal: AbortSignal) {
    this.#backend = backend;
    this.#options = options;
    this.#signal = signal;
    this.#wake = new Wakeable(signal);
    const follower = 'unsupported' in backend.follow ? undefined : backend.follow(options.query);
    const max = Math.min(options.rereadsPerSecond ?? Infinity, follower?.maxPerSecond ?? 1);
    this.#locks = new FollowedLocks({ ...options, rereadsPerSecond: max });
    this.#listener = new ChangeListener(follower, {
      touched: (ref, isFirstWrite = false) => {
        // If there is no room for the name, the next listing finds it.
        if (this.#notified(ref, isFirstWrite || this.#listener.told !== 'nothing')) this.#wake.up();
      },
      written: (ref) => {
        if (this.#notified(ref, true)) this.#writes.add(ref.name);
        else if (this.#locks.full) options.onLimit?.();
        else this.#writes.overflow();
        this.#wake.up();
      },
      tracking: (status, lostSinceMs) => {
        const wasActive = this.#writes.isActive;
        this.#writes.setStatus(status, lostSinceMs);
        if (wasActive !== this.#writes.isActive) this.startAgain();
        this.#wake.up();
      },
      lost: () => {
        this.startAgain();
        this.#wake.up();
      },
    });
  }

  /** Makes the next poll a full listing. */
  startAgain(): void {
    this.#whole = true;
  }

  stop(): void {
    this.#listener.stop();
    this.#writes.stop();
    this.#pauses.stop();
  }

  async next(): Promise<Observation> {
    const poll = await this.#pollUnlessStopped();
    const pausedSinceMs = this.#pauses.take();
    // Tracking reports its own gaps.
    if (pausedSinceMs === undefined || this.#writes.isActive) return this.#writes.annotate(poll);
    this.startAgain();
    return afterOutage(
      this.#writes.annotate(await this.#pollUnlessStopped()),
      pausedSinceMs,
      'watch was paused',
    );
  }

  /** Returns false if there is no room for the lock. */
  #notified(ref: LockRef, isFirstWrite: boolean): boolean {
    const hasRoom = this.#locks.touch(ref);
    if (hasRoom) this.#appearances.notified(ref.name, isFirstWrite);
    else this.#appearances.overflow();
    return hasRoom;
  }

  #discovered(listed: Listed): void {
    const names = listed.locks.map(({ ref }) => ref.name).filter((name) => !this.#locks.has(name));
    this.#appearances.listed(names, listed);
  }

  /** Stopping ends the subscriptions, which a poll in progress would report as an outage. */
  async #pollUnlessStopped(): Promise<Observation> {
    const poll = await this.#poll();
    if (this.#signal.aborted) throw new Interrupted({ definite: true });
    return poll;
  }

  async #poll(): Promise<Observation> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure.error;
      const now = performance.now();
      if (this.#whole || now >= this.#listAtMs) {
        const poll = await this.#list();
        if (poll !== undefined) return poll;
        continue;
      }
      const { isActive } = this.#writes;
      const restMs = this.#lookedMs + (isActive ? this.#trackedQuietMs : quietMs) - now;
      if (restMs > 0) {
        await sleep(Math.ceil(restMs), this.#signal);
        continue;
      }
      const { follower } = this.#listener;
      if (follower === undefined) {
        await this.#wake.sleep(this.#listAtMs - now);
        continue;
      }
      const refs = this.#locks.choose(now, isActive);
      const heartbeatAtMs = isActive ? this.#lookedMs + heartbeatMs : Infinity;
      if (refs.length > 0 || now >= heartbeatAtMs) return await this.#reread(follower, refs);
      const readAtMs = this.#locks.nextMs(now);
      await this.#wake.sleep(Math.min(readAtMs, heartbeatAtMs, this.#listAtMs) - now);
    }
  }

  /**
   * Runs a listing. If it outlasts the poll interval, it continues in the background and is used
   * only to discover names, because its data is stale by then. With tracking, it does so at once.
   */
  async #list(): Promise<Observation | undefined> {
    // Subscribe first, so that changes during the listing are reported.
    await this.#listener.start(this.#signal);
    const whole = this.#whole;
    this.#whole = false;
    this.#listAtMs = Infinity;
    const listing = listOnce(this.#backend, this.#options, this.#signal);
    const timely = whole || this.#listener.follower === undefined;
    let first: Listed | FencepostError | undefined;
    if (timely) first = await listing;
    else if (!this.#writes.isActive)
      first = await Promise.race([listing, delay(this.#options.everyMs, undefined)]);
    if (first === undefined) {
      listing
        .then((listed) => {
          this.#found(listed);
        })
        .catch((error: unknown) => {
          this.#failure = { error };
          this.#wake.up();
        });
      return undefined;
    }
    this.#planNext(first);
    if (first instanceof FencepostError) throw first;
    this.#listener.follower?.listed?.(first.locks);
    this.#discovered(first);
    const appeared = this.#appearances.take(
      first.locks.map(({ ref }) => ref.name),
      first.startedMs,
    );
    this.#locks.listed(first.locks, first.complete, first.startedMs);
    this.#writes.listed(first.startedMs);
    this.#lookedMs = first.endedMs;
    return { target: this.#backend.display, at: wallTime(first.endedMs), ...first, appeared };
  }

  #found(listed: Listed | FencepostError): void {
    this.#planNext(listed);
    // The rereads will also fail, and report the error.
    if (listed instanceof FencepostError) return;
    this.#listener.follower?.listed?.(listed.locks);
    this.#discovered(listed);
    for (const { ref } of listed.locks) {
      if (!this.#writes.isActive || !this.#locks.has(ref.name)) this.#locks.touch(ref);
    }
    this.#wake.up();
  }

  #planNext(listed: Listed | FencepostError): void {
    const now = performance.now();
    const { everyMs } = this.#options;
    const tookMs = listed instanceof FencepostError ? everyMs : listed.endedMs - listed.startedMs;
    const minMs = this.#listener.told === 'nothing' && !this.#writes.isComplete ? everyMs : auditMs;
    const restMs = this.#writes.isActive && this.#locks.isAnyResting ? restingListMs : 0;
    this.#listAtMs = now + Math.max(minMs, restMs, tookMs * listShare);
  }

  async #reread(follower: LockFollower, refs: readonly LockRef[]): Promise<Observation> {
    const startedMs = performance.now();
    const notes: RereadNotes = { absent: new Map(), unread: new Set() };
    const appeared = this.#appearances.take(
      refs.map(({ name }) => name),
      startedMs,
    );
    const finishRead = this.#writes.beginRead(refs);
    const found = await follower.reread(refs, this.#signal, notes);
    const endedMs = performance.now();
    this.#lookedMs = this.#writes.isActive ? startedMs : endedMs;
    const { locks, writes, vanished } = finishRead(found, notes, (name) => this.#locks.has(name));
    const { minMs, perLockMs, maxMs } = trackedQuiet;
    this.#trackedQuietMs = Math.min(maxMs, minMs + writes.size * perLockMs);
    this.#locks.postpone(notes.unread);
    const read = refs.filter(({ name }) => !notes.unread.has(name));
    const gone = this.#locks.reread(read, locks);
    const [target, at] = [this.#backend.display, wallTime(endedMs)];
    return {
      target,
      startedMs,
      endedMs,
      at,
      locks,
      complete: false,
      gone,
      writes,
      vanished,
      appeared,
    };
  }
}

/** On a busy machine, a poll may have ended a while ago. */
function wallTime(monotonicMs: number): string {
  return new Date(Date.now() - (performance.now() - monotonicMs)).toISOString();
}

type Listed = Pick<Observation, 'startedMs' | 'endedMs' | 'locks' | 'complete'>;

/** Returns target errors instead of rejecting. */
async function listOnce(
  backend: Backend,
  { query, limit, onLimit }: FollowOptions,
  signal: AbortSignal,
): Promise<Listed | FencepostError> {
  const startedMs = performance.now();
  const { locks: stream, tally } = backend.list(query, signal);
  const locks: LockSnapshot[] = [];
  let cut = false;
  try {
    for await (const lock of stream) {
      cut = locks.length >= limit;
      if (cut) break;
      locks.push(lock);
    }
  } catch (error) {
    return expectedError(error);
  }
  if (cut) onLimit?.();
  const complete = !cut && tally.holes.length === 0;
  return { startedMs, endedMs: performance.now(), locks, complete };
}
