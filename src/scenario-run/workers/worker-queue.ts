/**
 * Simulates an exhausted connection pool. Lock requests wait here until it is freed. A lease does
 * not start until its request is sent.
 */
import type { LockClient } from '../../chaos/protocol/protocol.ts';

export class ConnectionQueue {
  #turn: Promise<void> = Promise.resolve();
  #free: () => void = () => undefined;

  exhaust(): void {
    this.#free();
    this.#turn = new Promise((resolve) => {
      this.#free = resolve;
    });
  }

  free(): void {
    this.#free();
  }

  /** Wraps `client` so that each request waits for a connection. */
  guard(client: LockClient): LockClient {
    const inTurn = async <T>(send: () => Promise<T>): Promise<T> => {
      await this.#turn;
      return send();
    };
    return {
      acquire: (request) => inTurn(() => client.acquire(request)),
      confirm: (request) => inTurn(() => client.confirm(request)),
      renew: (lock, grant, leaseMs) => inTurn(() => client.renew(lock, grant, leaseMs)),
      release: (lock, grant) => inTurn(() => client.release(lock, grant)),
      onLost: (listener) => {
        client.onLost(listener);
      },
      close: () => client.close(),
    };
  }
}
