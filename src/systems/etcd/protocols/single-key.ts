/**
 * A single leased key that is created only if absent, like the lock of the npm package etcd3, with
 * the owner token as its value. It has no queue and no fencing token, so a paused holder can write
 * late.
 */
import type { ICompare } from 'etcd3';
import { etcdWire, grantLease, nameBytes, transact } from '../client/lock-calls.ts';
import { openEtcdConnection } from '../client/connection.ts';
import { etcdInterventions } from './interventions.ts';
import { observeEtcdLocks } from './observer.ts';
import {
  noFence,
  type AcquireRequest,
  type Grant,
  type LockProtocol,
  type Reply,
} from '../../../chaos/protocol/protocol.ts';
import { pollWhileBusy } from '../../../chaos/protocol/poll.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { endLease } from '../lock-reader.ts';
import { EtcdLockClient, leaseMutations } from './skeleton.ts';

export const etcdSingleKey: LockProtocol = {
  id: 'etcd-single-key',
  title: 'one etcd key on a lease, no fence',
  family: 'etcd',
  fenced: false,
  fenceSource: undefined,
  expiryGranularityMs: 2000,
  mutations: {
    ...leaseMutations,
    'fence-does-not-grow': noFence,
    'fence-outside-the-atomic-step': noFence,
  },
  wire: etcdWire,
  interventions: etcdInterventions('key'),
  async connect(context) {
    return new EtcdSingleKeyClient(await openEtcdConnection(context), context);
  },
  observe: (context) => observeEtcdLocks(context, 'key'),
};

class EtcdSingleKeyClient extends EtcdLockClient {
  protected readonly layout = 'key';
  /** Lease IDs by owner token, because a `Grant` does not include them. */
  readonly #leases = new Map<string, bigint>();

  acquire(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    return pollWhileBusy(
      () => this.#tryOnce(request),
      request.waitMs,
      this.context.random ?? Math.random,
    );
  }

  async #tryOnce(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    const granted = await grantLease(this.connection, request.leaseMs);
    if (granted.outcome !== 'ok') return granted;
    const { lease } = granted;
    const key = nameBytes(request.lock);
    const value = textToBuffer(request.owner);
    const sent = await transact(this.connection, {
      compare: [{ key, target: 'Create', result: 'Equal', create_revision: '0' }],
      success: [{ request_put: { key, value, lease: String(lease) } }],
      failure: [],
    });
    if (sent.outcome === 'ok' && sent.held) {
      return this.granted(request, granted, BigInt(sent.reply.header.revision));
    }
    if (sent.outcome === 'unknown') return sent;
    await endLease(this.connection, lease);
    return sent.outcome === 'ok' ? { outcome: 'fail', code: 'busy' } : sent;
  }

  protected register(
    { lock, owner }: AcquireRequest,
    lease: bigint,
  ): Pick<Grant, 'record' | 'fence'> {
    this.#leases.set(owner, lease);
    return { record: lock, fence: undefined };
  }

  protected leaseOf({ owner }: Grant): bigint | undefined {
    return this.#leases.get(owner);
  }

  protected ownerCheck({ record, owner }: Grant): ICompare {
    return { key: nameBytes(record), target: 'Value', result: 'Equal', value: textToBuffer(owner) };
  }
}
