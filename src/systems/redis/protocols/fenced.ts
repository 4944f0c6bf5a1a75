/**
 * The fenced Redis protocol. One script writes a grant record with a TTL, a fencing counter and a
 * history stream. The counter is on the lock's server, so a failover that loses writes can roll it
 * back.
 */
import { removeRecord } from './interventions.ts';
import { fencedKeys } from '../conventions/fenced-layout.ts';
import { textToBytes } from '../../../base/domain/text.ts';
import {
  everyVariant,
  type AcquireRequest,
  type Grant,
  type LockProtocol,
  type Reply,
  type GrantReply,
} from '../../../chaos/protocol/protocol.ts';
import { redisWire, runScript, ttlOf } from './client.ts';
import * as scripts from './fenced-scripts.ts';
import { toFence, fencedLayout } from '../lock-reader.ts';
import { connectToTarget, redisServers } from '../client/routing.ts';
import { granted, ScriptClient, type LockScripts } from './script-client.ts';
import { observeRecords } from './observer.ts';

export const redisFenced: LockProtocol = {
  id: 'redis-fenced',
  title: 'Redis record with a fence counter, one script per step',
  family: 'redis',
  fenced: true,
  fenceSource: 'a counter that the acquire script increments',
  expiryGranularityMs: 1,
  mutations: everyVariant,
  wire: redisWire,
  interventions: { 'remove-record': removeRecord(fencedLayout) },
  servers: redisServers,
  async connect(context) {
    return new FencedClient(await connectToTarget(context), context);
  },
  observe: observeRecords(fencedLayout),
};

export class FencedClient extends ScriptClient {
  protected readonly layout: LockScripts = { scripts: scripts.grantScripts, keysOf, grantArgs };

  async acquire(request: AcquireRequest): Promise<GrantReply> {
    const { owner, leaseMs } = request;
    const args = [textToBytes(owner), leaseMs];
    let script = scripts.acquire;
    if (this.mutation === 'fence-does-not-grow') script = scripts.acquireSameFence;
    if (this.mutation === 'fence-outside-the-atomic-step') {
      const taken = await runScript(this.connection, scripts.takeFence, keysOf(request.lock), []);
      if (taken.outcome !== 'ok') return taken;
      await this.betweenRequests();
      script = scripts.acquireWithGivenFence;
      return this.poll(request, () => this.#grant(request, script, [...args, taken.word]));
    }
    if (this.mutation === 'expiry-in-a-second-request') return this.#acquireThenExpire(request);
    return this.poll(request, () => this.#grant(request, script, args));
  }

  async #acquireThenExpire(request: AcquireRequest): Promise<GrantReply> {
    const args = [textToBytes(request.owner), request.leaseMs];
    const script = scripts.acquireWithoutExpiry;
    const taken = await this.poll(request, () => this.#grant(request, script, args));
    if (taken.outcome !== 'ok') return taken;
    await this.betweenRequests();
    const { grant } = taken;
    const expires = await this.renew(request.lock, grant, request.leaseMs);
    return expires.outcome === 'ok'
      ? { outcome: 'ok', grant: { ...grant, grantedTtlMs: expires.grantedTtlMs } }
      : expires;
  }

  confirm(request: AcquireRequest): Promise<GrantReply> {
    return this.#grant(request, scripts.confirm, [textToBytes(request.owner)]);
  }

  async #grant(
    { lock, owner }: AcquireRequest,
    script: string,
    args: readonly (Uint8Array | string | number)[],
  ): Promise<GrantReply> {
    const sentNs = process.hrtime.bigint();
    const reply = await this.run(script, lock, args);
    if (reply.outcome !== 'ok') return reply;
    const fence = toFence(reply.rest[0]);
    const grantedTtlMs = ttlOf(reply.rest[1]);
    if (fence === undefined) return badRecord();
    return granted(sentNs, { owner, fence, grantedTtlMs, record: fencedKeys(lock).lock });
  }
}

function keysOf(lock: string): readonly string[] {
  const keys = fencedKeys(lock);
  return [keys.lock, keys.fence, keys.history];
}

function grantArgs(grant: Grant): readonly (Uint8Array | string)[] {
  return [textToBytes(grant.owner), String(grant.fence ?? '')];
}

function badRecord(): Reply<never> {
  return { outcome: 'unknown', code: 'bad-reply', detail: 'the record carries no fence number' };
}
