/**
 * The plain Redis lock: SET NX PX with a random owner token, and a compare-and-delete script.
 * Without a fencing token, nothing rejects a stale holder's write. Without a history, the observer
 * relies on polls.
 */
import { textToBytes } from '../../../base/domain/text.ts';
import {
  everyVariant,
  noFence,
  type AcquireRequest,
  type LockProtocol,
  type GrantReply,
} from '../../../chaos/protocol/protocol.ts';
import { removeRecord } from './interventions.ts';
import * as scripts from './string-scripts.ts';
import { redisWire, ttlOf } from './client.ts';
import { observeRecords } from './observer.ts';
import { connectToTarget, redisServers } from '../client/routing.ts';
import { granted, ScriptClient, type LockScripts } from './script-client.ts';
import { stringLayout } from '../lock-reader.ts';

export const redisSetNx: LockProtocol = {
  id: 'redis-set-nx',
  title: 'Redis SET NX PX with an owner token, no fence',
  family: 'redis',
  fenced: false,
  fenceSource: undefined,
  expiryGranularityMs: 1,
  mutations: {
    ...everyVariant,
    'fence-does-not-grow': noFence,
    'fence-outside-the-atomic-step': noFence,
  },
  wire: redisWire,
  interventions: { 'remove-record': removeRecord(stringLayout) },
  servers: redisServers,
  async connect(context) {
    return new SetNxClient(await connectToTarget(context), context);
  },
  observe: observeRecords(stringLayout),
};

export class SetNxClient extends ScriptClient {
  protected readonly layout: LockScripts = {
    scripts: scripts.grantScripts,
    keysOf: (lock) => [lock],
    grantArgs: ({ owner }) => [textToBytes(owner)],
  };

  /** Unlike a fenced acquire, a retry with the same token is `busy`: SET NX ignores the owner. */
  acquire(request: AcquireRequest): Promise<GrantReply> {
    return this.poll(request, () => this.#set(request));
  }

  async #set({ lock, owner, leaseMs }: AcquireRequest): Promise<GrantReply> {
    const sentNs = process.hrtime.bigint();
    const apart = this.mutation === 'expiry-in-a-second-request';
    const expiry = apart ? [] : ['PX', leaseMs];
    const reply = await this.connection.send('SET', lock, textToBytes(owner), 'NX', ...expiry);
    if (reply.outcome !== 'ok') return reply;
    if (reply.value === undefined) return { outcome: 'fail', code: 'busy' };
    if (apart) {
      await this.betweenRequests();
      const expires = await this.connection.send('PEXPIRE', lock, leaseMs);
      if (expires.outcome !== 'ok') return expires;
    }
    // PX is exact, and a read-back would be a second request.
    return granted(sentNs, { owner, fence: undefined, grantedTtlMs: leaseMs, record: lock });
  }

  async confirm({ lock, owner }: AcquireRequest): Promise<GrantReply> {
    const sentNs = process.hrtime.bigint();
    const reply = await this.run(scripts.confirm, lock, [textToBytes(owner)]);
    if (reply.outcome !== 'ok') return reply;
    const grantedTtlMs = ttlOf(reply.rest[0]);
    return granted(sentNs, { owner, fence: undefined, grantedTtlMs, record: lock });
  }
}
