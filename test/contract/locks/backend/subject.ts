/** Shared types and helpers for the backend contract. */
import { setMaxListeners } from 'node:events';
import { expect } from 'vitest';
import { defaultLockPatterns } from '../../../../src/base/domain/glob.ts';
import type { Backend, LockQuery } from '../../../../src/locks/backend.ts';
import type { LockDetail, LockRef, LockSnapshot } from '../../../../src/locks/model/lock.ts';
import type { Text } from '../../../../src/base/domain/text.ts';

/** All permitted differences between backends. */
export interface BackendFacts {
  /** Characters allowed in a lock name. */
  readonly names: 'any-bytes' | 'printable-text';
  /** Identifies the holder by its stored value (`owner-value`) or its key or node (`record`). */
  readonly holderIs: 'owner-value' | 'record';
  /** `ttl`: a renewable lease that counts down. `session`: the record is tied to a session. */
  readonly lease: 'ttl' | 'session';
  /** Whether a free lock has no record (`gone`) or a record marked as free. */
  readonly whenFree: 'gone' | 'free';
  /** Set if the records that are not listed are free locks, and not other data. */
  readonly otherRecords?: 'free';
  /** Whether an operator hold can replace the lock atomically. */
  readonly hold: 'replaces' | 'refused';
  /** What `history` returns for a lock from `Seeder.take`. */
  readonly history: 'present-holder' | 'past-grants';
  /** Whether every grant has a fencing token from the server itself. */
  readonly fence: 'every-grant' | 'none';
  /** Set if the server does not report whether a failover is in progress. */
  readonly health?: 'unknown' | undefined;
  /** Whether read-only accounts exist. If so, their releases must be refused. */
  readonly readOnlyAccount: 'refused' | 'none-exists';
}

/** One grant made by the raw client. */
export interface SeededGrant {
  readonly ref: LockRef;
  /** Expected value of `Holder.owner` or `Holder.record`. */
  readonly owner: Text;
}

/**
 * Acquires and releases locks with a raw client, as an application would, bypassing the adapter.
 */
export interface Seeder {
  /** The lock's name as a user types it, e.g. a path under a prefix. */
  name(word: string): Text;
  /** Takes a free lock. `leaseMs` is rounded up where the server's leases are coarser. */
  take(name: Text, owner: string, leaseMs: number): Promise<SeededGrant>;
  /** Renews the grant to its full lease. For a session-bound lock, touches the session once. */
  renew(grant: SeededGrant): Promise<void>;
  /** Ends the grant without an owner check and acquires the lock for another owner. */
  steal(grant: SeededGrant, owner: string, leaseMs: number): Promise<SeededGrant>;
  /** Releases the grant as its owner. */
  end(grant: SeededGrant): Promise<void>;
  /** Whether exactly this grant is on the server. */
  isThere(grant: SeededGrant): Promise<boolean>;
  /** Writes a record that is not a lock. */
  other(name: Text): Promise<void>;
  close(): Promise<void>;
}

export interface BackendUnderTest {
  readonly facts: BackendFacts;
  /** A new adapter on the server of this test file. */
  open(): Promise<Backend>;
  /** The same kind of adapter on another port of this host. */
  openAt(port: number): Promise<Backend>;
  /**
   * Opens the adapter with a proxy in front of every lock server. Omit it for a single server,
   * where `openAt` is enough. `through` starts a proxy to a local port and returns the proxy's
   * port.
   */
  openThrough?(through: (port: number) => Promise<number>): Promise<Backend>;
  /** Opens the adapter with a read-only account. Omit it if `readOnlyAccount` is `none-exists`. */
  openReadOnly?(): Promise<Backend>;
  /** Needs a running server: called after the file's labs have started. */
  seed(): Promise<Seeder>;
  /** Returns a pattern that matches `Seeder.name` of every word with this prefix. */
  pattern(beginning: string): Text;
}

/** Shared suite state. Hooks initialize it, so use its members only inside tests. */
export interface World {
  readonly subject: BackendUnderTest;
  readonly facts: BackendFacts;
  readonly backend: Backend;
  readonly seeder: Seeder;
  /** Returns a unique name that is recognized as a lock name. */
  fresh(word?: string): Text;
  /** Inspects the lock, and throws if it does not exist. */
  look(ref: LockRef): Promise<LockDetail>;
  listed(restriction?: Partial<LockQuery>): Promise<LockSnapshot[]>;
}

/** Asserts that the lock is absent or free, according to `whenFree`. */
export async function expectFree(world: World, ref: LockRef): Promise<void> {
  const left = await world.backend.inspect(ref, forever);
  if (world.facts.whenFree === 'gone') expect(left).toBeUndefined();
  else expect(left).toMatchObject({ state: 'free', identity: undefined });
}

/** A signal that is never aborted. */
export const forever = new AbortController().signal;
// Every in-flight request adds a listener, so more than ten is not a leak.
setMaxListeners(0, forever);

export const everyLock: LockQuery = {
  pattern: undefined,
  lockPatterns: defaultLockPatterns,
  all: false,
  conventions: undefined,
  ratePerSecond: undefined,
};

export async function collect<T>(stream: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of stream) items.push(item);
  return items;
}

/** Sleeps so that a lease's TTL decreases. */
export function elapsed(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}
