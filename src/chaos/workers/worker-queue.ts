/**
 * The worker's connections to its lock service while others in the process have used them all up: what
 * it wants of the service waits here, is sent once one is free, and no lease runs before that.
 */
import type { LockClient } from '../protocol/protocol.ts';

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

  /** The same client, each of its requests after a wait for a connection. */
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
