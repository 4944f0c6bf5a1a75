/**
 * Redlock stores one owner token on a majority of independent Redis servers. A grant is valid for
 * the lease minus the acquire time. The plain variant has no fencing token. The fenced variant gets
 * one from the first server after reaching a majority, so it depends on that server.
 * https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
 */
import { fencedKeys } from '../conventions/fenced-layout.ts';
import type { FencingToken } from '../../../locks/model/fence.ts';
import { textToBytes } from '../../../base/domain/text.ts';
import { notOwner } from '../../../chaos/protocol/failure.ts';
import { pollWhileBusy } from '../../../chaos/protocol/poll.ts';
import {
  betweenRequestsOf,
  noFence,
  everyVariant,
  type AcquireRequest,
  type Grant,
  type LockClient,
  type LockProtocol,
  type MutationRole,
  type ProtocolContext,
  type Reply,
  type GrantReply,
} from '../../../chaos/protocol/protocol.ts';
import { redisWire, runScript, ttlOf, type ScriptReply } from './client.ts';
import { toFence } from '../lock-reader.ts';
import * as record from './string-scripts.ts';
import { openRedlockNodes, type RedlockNodes } from './redlock-nodes.ts';
import { observeRedlock } from './redlock-observer.ts';
import * as scripts from './redlock-scripts.ts';
import { renewScript } from './script-client.ts';

const common = {
  family: 'redis',
  expiryGranularityMs: 1,
  wire: redisWire,
} as const;

const mutations = {
  ...everyVariant,
  'expiry-in-a-second-request': {
    prevented: 'validity is calculated from the TTL that the acquire request sets',
  },
} as const;

export const redlockPlain: LockProtocol = {
  ...common,
  id: 'redlock-plain',
  title: 'Redlock: an owner token on a majority of independent Redis servers, no fence',
  fenced: false,
  fenceSource: undefined,
  mutations: {
    ...mutations,
    'fence-does-not-grow': noFence,
    'fence-outside-the-atomic-step': noFence,
  },
  async connect(context) {
    return new RedlockClient(await openRedlockNodes(context), context, false);
  },
  observe: (context) => observeRedlock(context, false),
};

export const redlockFenced: LockProtocol = {
  ...common,
  id: 'redlock-fenced',
  title: 'Redlock with a fencing counter on the first server',
  fenced: true,
  fenceSource: 'counter on the first server, raised once a majority has granted',
  mutations,
  async connect(context) {
    return new RedlockClient(await openRedlockNodes(context), context, true);
  },
  observe: (context) => observeRedlock(context, true),
};

/** A tally of the servers' replies. */
interface Count {
  readonly ok: number;
  /** Servers on which the lock is absent or has another owner. */
  readonly refused: number;
  readonly unknown: number;
  /** The shortest TTL among successful replies. */
  readonly ttlMs: number;
  readonly busy: boolean;
}

function countOf(replies: readonly ScriptReply[]): Count {
  const words = replies.flatMap((reply) => (reply.outcome === 'ok' ? [reply] : []));
  const granted = words.filter(({ word }) => word === 'ok');
  return {
    ok: granted.length,
    refused: words.length - granted.length,
    unknown: replies.filter(({ outcome }) => outcome === 'unknown').length,
    ttlMs: Math.min(...granted.map(({ rest }) => ttlOf(rest[0]))),
    busy: words.some(({ word }) => word === 'busy'),
  };
}

/** The algorithm's allowance for clock drift and millisecond expiry precision. */
function driftMs(leaseMs: number): number {
  return leaseMs * 0.01 + 2;
}

class RedlockClient implements LockClient {
  readonly #nodes: RedlockNodes;
  readonly #mutation: MutationRole | undefined;
  readonly #betweenRequests: () => Promise<void>;
  readonly #random: () => number;
  readonly #fenced: boolean;
  readonly #listeners: ((lock: string, reason: string) => void)[] = [];

  constructor(nodes: RedlockNodes, context: ProtocolContext, fenced: boolean) {
    this.#nodes = nodes;
    this.#mutation = context.mutation;
    this.#betweenRequests = betweenRequestsOf(context);
    this.#random = context.random ?? Math.random;
    this.#fenced = fenced;
  }

  async acquire(request: AcquireRequest): Promise<GrantReply> {
    let given: string | undefined;
    if (this.#mutation === 'fence-outside-the-atomic-step') {
      const { fence } = fencedKeys(request.lock);
      const taken = await runScript(this.#nodes.connections[0], scripts.takeFence, [fence], []);
      if (taken.outcome !== 'ok') return taken;
      await this.#betweenRequests();
      given = taken.word;
    }
    return pollWhileBusy(() => this.#try(request, given), request.waitMs, this.#random);
  }

  async #try(request: AcquireRequest, given: string | undefined): Promise<GrantReply> {
    const { lock, owner, leaseMs } = request;
    const startNs = process.hrtime.bigint();
    const args = [textToBytes(owner), leaseMs];
    const replies = await this.#nodes.script(scripts.acquire, [lock], args);
    const count = countOf(replies);
    let code = count.busy ? 'busy' : 'no-majority';
    if (count.ok >= this.#nodes.majority) {
      const grant = await this.#grant(request, startNs, count.ttlMs, given);
      if (typeof grant !== 'string') return { outcome: 'ok', grant };
      code = grant;
    }
    return this.#giveUp(request, replies, code);
  }

  /** Completes a majority grant, or returns an error code. */
  async #grant(
    { lock, owner }: AcquireRequest,
    startNs: bigint,
    ttlMs: number,
    given: string | undefined,
  ): Promise<Grant | 'no-fence' | 'no-validity'> {
    let fence: FencingToken | undefined;
    if (this.#fenced) {
      fence = await this.#takeFence(lock, textToBytes(owner), given);
      if (fence === undefined) return 'no-fence';
    }
    const validMs = ttlMs - driftMs(ttlMs);
    const validUntilNs = startNs + BigInt(Math.floor(validMs * 1e6));
    if (process.hrtime.bigint() >= validUntilNs) return 'no-validity';
    return { owner, fence, grantedTtlMs: ttlMs, validUntilNs, record: lock };
  }

  async #takeFence(
    lock: string,
    owner: Uint8Array,
    given: string | undefined,
  ): Promise<FencingToken | undefined> {
    const keys = fencedKeys(lock);
    let script = scripts.fence;
    if (this.#mutation === 'fence-does-not-grow') script = scripts.sameFence;
    if (given !== undefined) script = scripts.givenFence;
    const args = given === undefined ? [owner] : [owner, given];
    const reply = await runScript(
      this.#nodes.connections[0],
      script,
      [keys.fence, keys.history],
      args,
    );
    return reply.outcome === 'ok' && reply.word === 'ok' ? toFence(reply.rest[0]) : undefined;
  }

  /**
   * Rolls back on every server, even where the acquire failed or timed out. An unanswered acquire
   * that the rollback did not find may still arrive.
   */
  async #giveUp(
    { lock, owner }: AcquireRequest,
    replies: readonly ScriptReply[],
    code: string,
  ): Promise<Reply<never>> {
    const cleaned = await this.#nodes.script(record.release, [lock], [textToBytes(owner)]);
    const left = replies.filter((reply, index) => {
      const clean = cleaned[index];
      const answered = clean?.outcome === 'ok';
      if (answered && clean.word === 'ok') return false;
      if (reply.outcome === 'unknown') return true;
      return reply.outcome === 'ok' && reply.word === 'ok' && !answered;
    }).length;
    const { ok } = countOf(replies);
    const { connections, majority } = this.#nodes;
    const detail = `${ok} of ${connections.length} servers granted it, ${majority} are needed`;
    if (left < majority) return { outcome: 'fail', code, detail };
    return {
      outcome: 'unknown',
      code: 'majority-unknown',
      detail: `${detail}; ${left} may have it after the clean-up`,
    };
  }

  async confirm(request: AcquireRequest): Promise<GrantReply> {
    const startNs = process.hrtime.bigint();
    const { lock, owner } = request;
    const count = countOf(await this.#nodes.script(record.confirm, [lock], [textToBytes(owner)]));
    if (count.ok < this.#nodes.majority) return this.#tooFew(count);
    const grant = await this.#grant(request, startNs, count.ttlMs, undefined);
    return typeof grant === 'string' ? { outcome: 'fail', code: grant } : { outcome: 'ok', grant };
  }

  async renew(
    lock: string,
    grant: Grant,
    leaseMs: number,
  ): Promise<Reply<{ grantedTtlMs: number }>> {
    const script = renewScript(record.grantScripts, this.#mutation);
    const args = [textToBytes(grant.owner), leaseMs];
    const count = countOf(await this.#nodes.script(script, [lock], args));
    if (count.ok >= this.#nodes.majority) {
      // The variant that drops the TTL assumes the requested lease, as real clients with this bug
      // do.
      const ttlMs = script === record.renewDroppingTtl ? leaseMs : count.ttlMs;
      return { outcome: 'ok', grantedTtlMs: Math.max(0, Math.floor(ttlMs - driftMs(ttlMs))) };
    }
    const total = this.#nodes.connections.length;
    for (const notify of this.#listeners) {
      notify(lock, `the renewal reached ${count.ok} of ${total} servers`);
    }
    return this.#tooFew(count);
  }

  async release(lock: string, grant: Grant): Promise<Reply<object>> {
    let blind = this.#mutation === 'release-without-owner-check';
    const owner = textToBytes(grant.owner);
    if (this.#mutation === 'check-then-delete') {
      const mine = countOf(await this.#nodes.script(record.confirm, [lock], [owner]));
      if (mine.ok < this.#nodes.majority) return this.#tooFew(mine);
      await this.#betweenRequests();
      blind = true;
    }
    const count = countOf(await this.#releaseEverywhere(lock, grant, blind));
    const { connections, majority } = this.#nodes;
    if (count.refused > connections.length - majority) return notOwner();
    // The lock is released once a majority no longer has the record.
    if (count.ok + count.refused >= majority) return { outcome: 'ok' };
    return this.#tooFew(count);
  }

  #releaseEverywhere(lock: string, grant: Grant, blind: boolean): Promise<readonly ScriptReply[]> {
    const owner = textToBytes(grant.owner);
    const plain = blind ? record.releaseAnyone : record.release;
    if (!this.#fenced) return this.#nodes.script(plain, [lock], [owner]);
    const logged = blind ? scripts.loggedReleaseAnyone : scripts.loggedRelease;
    const { history } = fencedKeys(lock);
    const [first, ...rest] = this.#nodes.connections;
    return Promise.all([
      runScript(first, logged, [lock, history], [owner, String(grant.fence ?? '')]),
      ...rest.map((connection) => runScript(connection, plain, [lock], [owner])),
    ]);
  }

  /**
   * The outcome without a majority: `not-owner` if refusals rule one out, else unknown or failed.
   */
  #tooFew(count: Count): Reply<never> {
    const { connections, majority } = this.#nodes;
    const detail = `${count.ok} of ${connections.length} servers accepted, ${count.refused} refused`;
    if (count.refused > connections.length - majority) return notOwner(detail);
    return count.unknown > 0
      ? { outcome: 'unknown', code: 'majority-unknown', detail }
      : { outcome: 'fail', code: 'no-majority', detail };
  }

  onLost(listener: (lock: string, reason: string) => void): void {
    this.#listeners.push(listener);
  }

  close(): Promise<void> {
    this.#nodes.close();
    return Promise.resolve();
  }
}
