/** Keeps a contender's lease alive while it waits in an etcd queue. */
import type { EtcdConnection } from '../client/connection.ts';
import { keepAlive, type Granted } from '../client/lock-calls.ts';
import type { Reply } from '../../../chaos/protocol/protocol.ts';

export const leaseEnded: Reply<never> = {
  outcome: 'fail',
  code: 'busy',
  detail: 'the lease ended while waiting',
};

/** The waiter left the queue after a failed request. It may already have been first. */
export const placeGivenUp: Reply<never> = {
  outcome: 'fail',
  code: 'place-given-up',
  detail: 'a request failed while waiting',
};

/** Renews every third of the TTL until stopped. */
export class WaitingLease {
  readonly #abort = new AbortController();
  readonly #timer: NodeJS.Timeout;
  latest: Granted;

  constructor(connection: EtcdConnection, granted: Granted, timeoutMs: number) {
    this.latest = granted;
    this.#timer = setInterval(() => {
      void this.#renew(connection, timeoutMs);
    }, granted.ttlMs / 3);
  }

  /** Aborted when the lease ends, which removes the waiter from the queue. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async #renew(connection: EtcdConnection, timeoutMs: number): Promise<void> {
    const sentNs = process.hrtime.bigint();
    const reply = await keepAlive(connection, this.latest.lease, timeoutMs);
    if (reply.outcome === 'ok') {
      this.latest = { ...this.latest, ttlMs: reply.grantedTtlMs, sentNs };
    } else if (reply.outcome === 'fail' && reply.code === 'not-owner') {
      this.stop();
      this.#abort.abort();
    }
  }
}
