/**
 * The plain Redis lock: SET NX PX with a random owner token, compare-and-delete by script. It has
 * no fence, so nothing stops the late write of a paused owner; and no record of past grants, so its
 * observer knows only what it happened to see.
 */
import type { OwnerToken } from '../../../domain/lock/holder.ts';
import { textToBytes } from '../../../domain/text.ts';
import {
  betweenRequestsOf,
  everyVariant,
  noFence,
  type AcquireRequest,
  type Grant,
  type LockClient,
  type LockObserver,
  type LockProtocol,
  type MutationRole,
  type ObservedEnd,
  type ObservedGrant,
  type ObservedState,
  type ServerConnections,
  type Surroundings,
  type ProtocolContext,
  type Reply,
} from '../../../chaos/protocol/protocol.ts';
import { removeString } from './interventions.ts';
import { pollWhileBusy } from '../../../chaos/protocol/poll.ts';
import * as scripts from './string-scripts.ts';
import { redisWire, refused, runScript, ttlOf } from './client.ts';
import {
  clientAddresses,
  connectionsOf,
  LockTrack,
  read,
  serverTime,
  surroundingsOf,
  unlinkByPrefix,
} from './observer.ts';
import { items } from '../client/replies.ts';
import { redisDefiniteCodes, type TargetConnection, type RedisSender } from '../client/outcomes.ts';
import { connectToTarget, redisServers } from '../client/routing.ts';

export const redisSetNx: LockProtocol = {
  id: 'redis-set-nx',
  title: 'Redis SET NX PX with an owner token, no fence',
  family: 'redis',
  fenced: false,
  fenceSource: undefined,
  expiryGranularityMs: 1,
  definiteCodes: ['busy', 'not-owner', ...redisDefiniteCodes],
  mutations: {
    ...everyVariant,
    'fence-does-not-grow': noFence,
    'fence-outside-the-atomic-step': noFence,
  },
  wire: redisWire,
  interventions: { 'remove-record': removeString },
  servers: redisServers,
  async connect(context) {
    return setNxClient(await connectToTarget(context), context);
  },
  async observe(context) {
    return new SetNxObserver(await connectToTarget(context));
  },
};

/** The plain client on a connection of the caller's. */
export function setNxClient(connection: RedisSender, context: ProtocolContext): LockClient {
  return new SetNxClient(connection, context);
}

class SetNxClient implements LockClient {
  readonly #connection: RedisSender;
  readonly #mutation: MutationRole | undefined;
  readonly #betweenRequests: () => Promise<void>;
  readonly #random: () => number;

  constructor(connection: RedisSender, context: ProtocolContext) {
    this.#connection = connection;
    this.#mutation = context.mutation;
    this.#betweenRequests = betweenRequestsOf(context);
    this.#random = context.random ?? Math.random;
  }

  /** Unlike a fenced acquire, a repetition with the same token is `busy`: SET NX cannot tell. */
  acquire(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    return pollWhileBusy(() => this.#set(request), request.waitMs, this.#random);
  }

  async #set({ lock, owner, leaseMs }: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    const sentNs = process.hrtime.bigint();
    const apart = this.#mutation === 'expiry-in-a-second-request';
    const expiry = apart ? [] : ['PX', leaseMs];
    const reply = await this.#connection.send('SET', lock, textToBytes(owner), 'NX', ...expiry);
    if (reply.outcome !== 'ok') return reply;
    if (reply.value === undefined) return { outcome: 'fail', code: 'busy' };
    if (apart) {
      await this.#betweenRequests();
      const expires = await this.#connection.send('PEXPIRE', lock, leaseMs);
      if (expires.outcome !== 'ok') return expires;
    }
    // PX is exact, and a read-back would be a second request.
    return { outcome: 'ok', grant: grantOf(lock, owner, leaseMs, sentNs) };
  }

  async confirm({ lock, owner }: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    const sentNs = process.hrtime.bigint();
    const reply = await runScript(this.#connection, scripts.confirm, [lock], [textToBytes(owner)]);
    if (reply.outcome !== 'ok') return reply;
    if (reply.word !== 'ok') return refused(reply);
    return { outcome: 'ok', grant: grantOf(lock, owner, ttlOf(reply.rest[0]), sentNs) };
  }

  async renew(
    lock: string,
    grant: Grant,
    leaseMs: number,
  ): Promise<Reply<{ grantedTtlMs: number }>> {
    let script = scripts.renew;
    if (this.#mutation === 'renew-without-owner-check') script = scripts.renewAnyone;
    if (this.#mutation === 'renew-drops-ttl') script = scripts.renewDroppingTtl;
    if (this.#mutation === 'renew-re-creates') script = scripts.renewReCreating;
    const reply = await runScript(this.#connection, script, [lock], [textToBytes(grant.owner), leaseMs]);
    if (reply.outcome !== 'ok') return reply;
    if (reply.word !== 'ok') return refused(reply);
    // The variant without a TTL believes what it asked for, as its real counterparts do.
    const grantedTtlMs = script === scripts.renewDroppingTtl ? leaseMs : ttlOf(reply.rest[0]);
    return { outcome: 'ok', grantedTtlMs };
  }

  async release(lock: string, grant: Grant): Promise<Reply<object>> {
    const args = [textToBytes(grant.owner)];
    let script = scripts.release;
    if (this.#mutation === 'release-without-owner-check') script = scripts.releaseAnyone;
    if (this.#mutation === 'check-then-delete') {
      const mine = await runScript(this.#connection, scripts.confirm, [lock], args);
      if (mine.outcome !== 'ok') return mine;
      if (mine.word !== 'ok') return refused(mine);
      await this.#betweenRequests();
      script = scripts.releaseAnyone;
    }
    const reply = await runScript(this.#connection, script, [lock], args);
    if (reply.outcome !== 'ok') return reply;
    return reply.word === 'ok' ? { outcome: 'ok' } : refused(reply);
  }

  /** Redis tells nobody that a key expired: a failing renewal is how a holder finds out. */
  onLost(): void {
    return;
  }

  close(): Promise<void> {
    this.#connection.close();
    return Promise.resolve();
  }
}

function grantOf(lock: string, owner: OwnerToken, grantedTtlMs: number, sentNs: bigint): Grant {
  return {
    owner,
    fence: undefined,
    grantedTtlMs,
    validUntilNs: sentNs + BigInt(grantedTtlMs) * 1_000_000n,
    record: lock,
  };
}

class SetNxObserver implements LockObserver {
  readonly #connection: TargetConnection;
  readonly #tracks = new Map<string, LockTrack>();

  constructor(connection: TargetConnection) {
    this.#connection = connection;
  }

  serverTimeMs(): Promise<number> {
    return serverTime(this.#connection);
  }

  async state(lock: string): Promise<ObservedState> {
    const reply = read(this.#connection.send('EVAL', scripts.observe, 1, lock), `lock ${lock}`);
    const [now, owner, ttl] = items(await reply);
    const held = typeof owner === 'string' ? owner : undefined;
    const ttlMs = typeof ttl === 'bigint' && ttl >= 0n ? Number(ttl) : undefined;
    this.#track(lock).add({ atMs: Number(now), owner: held, ttlMs, leaseMs: undefined });
    if (held === undefined) return { kind: 'absent' };
    return { kind: 'held', owner: held, fence: undefined, ttlMs, record: lock };
  }

  /** Only grants that a look at the record showed: one that came and went between two is missing. */
  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    await this.state(lock);
    return this.#track(lock)
      .owners()
      .map((owner, index) => ({ owner, fence: undefined, order: BigInt(index) }));
  }

  /** A release leaves no trace here, so it reads as `removed-early`. */
  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    return { owner, order: undefined, ...this.#track(lock).end(owner) };
  }

  clientAddresses(): Promise<readonly string[] | undefined> {
    return clientAddresses(this.#connection);
  }

  connectionsOf(clientName: string): Promise<readonly ServerConnections[]> {
    return connectionsOf(this.#connection, clientName);
  }

  surroundings(): Promise<Surroundings> {
    return surroundingsOf([this.#connection]);
  }

  cleanUp(prefix: string): Promise<void> {
    return unlinkByPrefix(this.#connection, prefix);
  }

  close(): Promise<void> {
    this.#connection.close();
    return Promise.resolve();
  }

  #track(lock: string): LockTrack {
    const track = this.#tracks.get(lock) ?? new LockTrack();
    this.#tracks.set(lock, track);
    return track;
  }
}
