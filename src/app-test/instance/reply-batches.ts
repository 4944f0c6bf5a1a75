/**
 * Returns the replies to pipelined requests together, as a server does. A proxy forwards those
 * requests one by one, and on a busy machine the gaps would separate two tasks that share a connection.
 */
import type { Socket } from 'node:net';
import { reactionMs } from '../testbed/timing.ts';

export class ReplyBatches {
  /** The connections that have a request at the server. */
  readonly #busy = new Set<Socket>();
  /** The time limit of each open batch. A later request may wait for a lock. */
  readonly #limits = new Map<Socket, NodeJS.Timeout>();

  /** Keeps the open batch of the connection, if it has one, until this request is answered. */
  noteRequest(connection: Socket): void {
    this.#busy.add(connection);
  }

  /** Call it before the reply is written. The batch ends unless a further request follows at once. */
  noteReply(connection: Socket): void {
    const flush = (): void => {
      clearTimeout(this.#limits.get(connection));
      if (this.#limits.delete(connection)) connection.uncork();
    };
    this.#busy.delete(connection);
    if (!this.#limits.has(connection)) {
      connection.cork();
      this.#limits.set(connection, setTimeout(flush, reactionMs));
    }
    setImmediate(() => {
      if (!this.#busy.has(connection)) flush();
    });
  }
}
