/** The connections on which an instance is subscribed to notifications. */
import type { Socket } from 'node:net';

export class OpenSubscriptions {
  readonly #connections = new Set<Socket>();
  readonly #watched = new WeakSet<Socket>();
  #endedMs: number | undefined;

  /** When the last one ended. Undefined while one is open, or if none was seen. */
  get endedMs(): number | undefined {
    return this.#connections.size > 0 ? undefined : this.#endedMs;
  }

  /** @param valveClosed the connection of a reused process outlives its valve */
  add(connection: Socket, valveClosed: Promise<unknown>): void {
    this.#connections.add(connection);
    if (this.#watched.has(connection)) return;
    this.#watched.add(connection);
    const onClosed = (): void => {
      this.remove(connection);
    };
    connection.once('end', onClosed).once('close', onClosed);
    void valveClosed.then(() => connection.off('end', onClosed).off('close', onClosed));
  }

  remove(connection: Socket): void {
    if (this.#connections.delete(connection)) this.#endedMs = performance.now();
  }
}
