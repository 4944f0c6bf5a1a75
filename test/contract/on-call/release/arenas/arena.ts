/**
 * An arena is the fixture for the release race (race.contract.ts): one convention on a real server,
 * three actors with separate connections, and releases that are known to be unsafe.
 */
import type { Backend } from '../../../../../src/locks/backend.ts';
import type { LockDetail, LockRef } from '../../../../../src/locks/model/lock.ts';

/** A typical unsafe release. The race must catch it deleting another owner's lock. */
export interface NaiveRelease {
  /** E.g. `GET, then DEL`. */
  readonly title: string;
  release(seen: LockDetail): Promise<unknown>;
}

/** One race for one lock. */
export interface Round {
  readonly number: number;
  /** How the first owner's grant ends. */
  readonly ends: 'release' | 'expiry';
}

export interface StandingRecord {
  readonly owner: string;
  /** The owner's data is unchanged. */
  readonly intact: boolean;
}

/** Each round has its own lock and two owners, identified by plain strings. */
export interface ReleaseArena {
  /**
   * Whether the next owner reuses the record name. If so, a release can detect the handover.
   * Otherwise it only finds the record missing.
   */
  reusesName(of: Round): boolean;
  /**
   * Matches refusals that mean the next owner has the lock. By default, any refusal fails the race.
   */
  readonly refusesWhenTaken?: RegExp;
  /** The adapter under test, with its own connections. */
  readonly backend: Backend;
  /** Returns the round's lock, which is unique among all rounds and races on this server. */
  ref(round: number): LockRef;
  /** The first owner takes the free lock, with a lease that outlives the round. */
  take(ref: LockRef, owner: string, of: Round): Promise<void>;
  /**
   * Ends only this owner's grant, by release or by immediate lease or session expiry. Does nothing
   * if the grant has already ended.
   */
  lose(ref: LockRef, owner: string, of: Round): Promise<void>;
  /** Retries until the next owner acquires the lock, and keeps it held. */
  takeNext(ref: LockRef, owner: string): Promise<void>;
  /** Reads the current record over a connection that no actor uses. */
  readRecord(ref: LockRef): Promise<StandingRecord | undefined>;
  /** At least one. */
  readonly naive: readonly NaiveRelease[];
  close(): Promise<void>;
}

const timeoutMs = 60_000;

/**
 * Retries `attempt` without delay until it succeeds.
 * @throws {Error} if the lock stays held for a minute
 */
export async function keepTrying(name: string, attempt: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await attempt())) {
    if (performance.now() > deadline) throw new Error(`${name} never became free`);
  }
}
