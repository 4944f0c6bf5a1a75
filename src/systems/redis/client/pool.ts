/** One connection for each data server of a Sentinel or Cluster target. */
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { serverTarget } from '../target.ts';
import { RedisConnection, type RedisConnectionOptions } from './connection.ts';

export class ConnectionPool {
  readonly #target: Target;
  readonly #options: RedisConnectionOptions;
  readonly #connections = new Map<string, RedisConnection>();

  constructor(target: Target, options: RedisConnectionOptions) {
    this.#target = target;
    this.#options = options;
  }

  /** The connection to one server, opened on first use. */
  at(endpoint: Endpoint): RedisConnection {
    const name = displayEndpoint(endpoint);
    const connection =
      this.#connections.get(name) ??
      new RedisConnection(
        serverTarget(this.#target, endpoint),
        this.#options,
        undefined,
        this.#target,
      );
    this.#connections.set(name, connection);
    return connection;
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
  }
}
