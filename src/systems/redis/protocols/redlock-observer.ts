/**
 * The Redlock observer reads every server and reports the owner with a majority. An unreadable
 * server counts as not having the lock. A majority must be readable.
 */
import { TargetError } from '../../../domain/errors.ts';
import { fencedKeys } from '../conventions/fenced-layout.ts';
import type { FencingToken } from '../../../domain/lock/fence.ts';
import type { OwnerToken } from '../../../domain/lock/holder.ts';
import type {
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
  ProtocolContext,
} from '../../../chaos/protocol/protocol.ts';
import { endIn, grantsIn, readFencedHistory } from './fenced-history.ts';
import { serverTime, unlinkByPrefix, RedisObserver } from './observer.ts';
import { observe } from './string-scripts.ts';
import { openRedlockNodes, type RedlockNodes } from './redlock-nodes.ts';
import { RedlockTrack } from './redlock-track.ts';
import { items, type RedisValue } from '../client/replies.ts';

export async function observeRedlock(
  context: Omit<ProtocolContext, 'mutation'>,
  fenced: boolean,
): Promise<LockObserver> {
  const nodes = await openRedlockNodes(context);
  return fenced ? new FencedRedlockObserver(nodes) : new RedlockObserver(nodes);
}

/** The record on one server. */
interface Part {
  readonly server: number;
  /** Epoch ms by that server's clock. */
  readonly atMs: number;
  readonly owner: OwnerToken | undefined;
  /** Infinity without a TTL. */
  readonly ttlMs: number;
}

class RedlockObserver extends RedisObserver<RedlockTrack> {
  readonly #majority: number;

  constructor({ connections, majority }: RedlockNodes) {
    super(connections, () => new RedlockTrack(connections.length, majority));
    this.#majority = majority;
  }

  override async serverTimeMs(): Promise<number> {
    for (const connection of this.connections) {
      const time = await serverTime(connection).catch(asTargetError);
      if (typeof time === 'number') return time;
    }
    throw unreadable('the time', 0, this.connections.length);
  }

  async state(lock: string): Promise<ObservedState> {
    const { connections } = this;
    const majority = this.#majority;
    const replies = await Promise.all(
      connections.map((connection) => connection.send('EVAL', observe, 1, lock)),
    );
    const parts = replies.flatMap((reply, server) =>
      reply.outcome === 'ok' ? [toPart(items(reply.value), server)] : [],
    );
    const track = this.track(lock);
    for (const { server, owner, ttlMs, atMs } of parts) {
      track.add(server, { atMs, owner, ttlMs: finite(ttlMs), leaseMs: undefined });
    }
    if (parts.length < majority) throw unreadable(`lock ${lock}`, parts.length, connections.length);
    const holders = byOwner(parts);
    const [owner, ttls = []] = [...holders].find(([, held]) => held.length >= majority) ?? [];
    // The lease ends when fewer than a majority of the records remain.
    const ttlMs = finite([...ttls].sort((a, b) => b - a)[majority - 1] ?? Infinity);
    if (owner !== undefined) {
      track.held(owner);
      return { kind: 'held', owner, fence: await this.fenceOf(lock, owner), ttlMs, record: lock };
    }
    if (holders.size === 0) return { kind: 'absent' };
    return { kind: 'absent', partial: partialText(holders, connections.length) };
  }

  protected fenceOf(_lock: string, _owner: OwnerToken): Promise<FencingToken | undefined> {
    return Promise.resolve(undefined);
  }

  async cleanUp(prefix: string): Promise<void> {
    const [before = ''] = fencedKeys('|').lock.split('|');
    for (const connection of this.connections) {
      await unlinkByPrefix(connection, prefix);
      await unlinkByPrefix(connection, `${before}${prefix}`);
    }
  }
}

/** Reads the ordered grants and their fencing tokens from the first server. */
class FencedRedlockObserver extends RedlockObserver {
  readonly #fences = new Map<OwnerToken, FencingToken>();

  protected override async fenceOf(
    lock: string,
    owner: OwnerToken,
  ): Promise<FencingToken | undefined> {
    if (!this.#fences.has(owner)) await this.grants(lock);
    return this.#fences.get(owner);
  }

  override async grants(lock: string): Promise<readonly ObservedGrant[]> {
    const grants = grantsIn(await readFencedHistory(this.connections[0], lock));
    for (const { owner, fence } of grants) {
      if (fence !== undefined) this.#fences.set(owner, fence);
    }
    return grants;
  }

  override async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    return endIn(await readFencedHistory(this.connections[0], lock), owner, this.track(lock));
  }
}

function finite(ttlMs: number): number | undefined {
  return ttlMs === Infinity ? undefined : ttlMs;
}

function toPart([at, owner, ttl]: readonly RedisValue[], server: number): Part {
  return {
    server,
    atMs: Number(at),
    owner: typeof owner === 'string' ? owner : undefined,
    ttlMs: typeof ttl === 'bigint' && ttl >= 0n ? Number(ttl) : Infinity,
  };
}

function byOwner(parts: readonly Part[]): ReadonlyMap<OwnerToken, readonly number[]> {
  const holders = new Map<OwnerToken, number[]>();
  for (const { owner, ttlMs } of parts) {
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
  return new TargetError(
    `fencepost's monitoring connection could not read ${what}: ${readable} of ${servers} servers answer`,
    {
      code: 'observation-failed',
      hint: 'check that the lock service is running and reachable, then repeat the run',
      definite: true,
    },
  );
}

function asTargetError(error: unknown): TargetError {
  if (error instanceof TargetError) return error;
  throw error;
}
