/**
 * The Redlock observer reads every server and reports the owner with a majority. An unreadable
 * server counts as not having the lock. A majority must be readable.
 */
import { type TargetError, expectedError } from '../../../base/domain/errors.ts';
import type { FencingToken } from '../../../locks/model/fence.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import type {
  LockObserver,
  ObservedState,
  ProtocolContext,
} from '../../../chaos/protocol/protocol.ts';
import { serverTime, unlinkLocks, RedisObserver } from './observer.ts';
import { openRedlockNodes, type RedlockNodes } from './redlock-nodes.ts';
import { RedlockTrack } from './redlock-track.ts';
import {
  stringLayout,
  fencedLayout,
  pollRecord,
  unobservable,
  type RecordPoll,
} from '../lock-reader.ts';

export async function observeRedlock(
  context: Omit<ProtocolContext, 'mutation'>,
  fenced: boolean,
): Promise<LockObserver> {
  return new RedlockObserver(await openRedlockNodes(context), fenced);
}

class RedlockObserver extends RedisObserver<RedlockTrack> {
  readonly #majority: number;
  readonly #fences = new Map<OwnerToken, FencingToken>();

  constructor({ connections, majority }: RedlockNodes, fenced: boolean) {
    super(connections, () => new RedlockTrack(connections.length, majority), fenced);
    this.#majority = majority;
  }

  override async serverTimeMs(): Promise<number> {
    for (const connection of this.connections) {
      const time = await serverTime(connection).catch(expectedError);
      if (typeof time === 'number') return time;
    }
    throw unreadable('the time', 0, this.connections.length);
  }

  async state(lock: string): Promise<ObservedState> {
    const { connections } = this;
    const majority = this.#majority;
    const replies = await Promise.all(
      connections.map((one) => pollRecord(one, stringLayout, lock)),
    );
    const track = this.track(lock);
    const parts: RecordPoll[] = [];
    for (const [server, reply] of replies.entries()) {
      if (reply.outcome !== 'ok') continue;
      track.add(server, reply.value);
      parts.push(reply.value);
    }
    if (parts.length < majority) throw unreadable(`lock ${lock}`, parts.length, connections.length);
    const holders = byOwner(parts);
    const [owner, ttls = []] = [...holders].find(([, held]) => held.length >= majority) ?? [];
    // The lease ends when fewer than a majority of the records remain.
    const ttlMs = finite([...ttls].sort((a, b) => b - a)[majority - 1] ?? Infinity);
    if (owner !== undefined) {
      track.held(owner);
      return { kind: 'held', owner, fence: await this.#fenceOf(lock, owner), ttlMs, record: lock };
    }
    if (holders.size === 0) return { kind: 'absent' };
    return { kind: 'absent', partial: partialText(holders, connections.length) };
  }

  /** The fencing tokens are in the history on the first server. */
  async #fenceOf(lock: string, holder: OwnerToken): Promise<FencingToken | undefined> {
    if (this.hasHistory && !this.#fences.has(holder)) {
      for (const { owner, fence } of await this.grants(lock)) {
        if (fence !== undefined) this.#fences.set(owner, fence);
      }
    }
    return this.#fences.get(holder);
  }

  async cleanUp(prefix: string): Promise<void> {
    for (const connection of this.connections) {
      await unlinkLocks(connection, stringLayout, prefix);
      await unlinkLocks(connection, fencedLayout, prefix);
    }
  }
}

function finite(ttlMs: number): number | undefined {
  return ttlMs === Infinity ? undefined : ttlMs;
}

/** The TTLs of each owner's records. Infinity stands for no TTL. */
function byOwner(parts: readonly RecordPoll[]): ReadonlyMap<OwnerToken, readonly number[]> {
  const holders = new Map<OwnerToken, number[]>();
  for (const { owner, ttlMs = Infinity } of parts) {
    if (owner !== undefined) holders.set(owner, [...(holders.get(owner) ?? []), ttlMs]);
  }
  return holders;
}

/** `split: a on 2, b on 1 of 5 servers`. */
function partialText(holders: ReadonlyMap<OwnerToken, readonly number[]>, servers: number): string {
  const shares = [...holders].map(([owner, ttls]) => `${owner} on ${ttls.length}`);
  return `${holders.size > 1 ? 'split' : 'partial'}: ${shares.join(', ')} of ${servers} servers`;
}

function unreadable(what: string, readable: number, servers: number): TargetError {
  return unobservable(what, `${readable} of ${servers} servers answer`);
}
