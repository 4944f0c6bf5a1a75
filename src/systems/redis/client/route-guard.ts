/** Notices when the cached primary of a Sentinel group or of a cluster slot is out of date. */
import type { FencepostError } from '../../../base/domain/errors.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { IdleCheck } from '../../../base/platform/silent-members.ts';
import type { RedisConnection } from './connection.ts';
import { tolerated } from './errors.ts';
import { notSent, ServerConnection, type ClientOptions, type RedisSender } from './outcomes.ts';
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';

/** The server for a command, or the reason that none was found. */
export type Route = RedisConnection | FencepostError;

interface RouteCache {
  invalidate(): void;
}

/** Outcome codes that suggest that the primary has changed. */
const staleRoute =
  /^(?:connect-failed|connection-lost|timeout|READONLY|MOVED|CLUSTERDOWN|MASTERDOWN)$/;

export class RouteGuard {
  readonly #options: ClientOptions;
  readonly #cache: RouteCache;
  readonly #maxAgeMs: number;
  readonly #idleChecks = new Map<RedisConnection, IdleCheck>();
  #discoveredMs = performance.now();

  /** @param maxAgeMs how long a client that follows failovers uses a route without a new discovery */
  constructor(options: ClientOptions, cache: RouteCache, maxAgeMs: number) {
    this.#options = options;
    this.#cache = cache;
    this.#maxAgeMs = maxAgeMs;
  }

  /** Binds to the route's socket, and invalidates the cache if a reply suggests a failover. */
  async pin(route: Route): Promise<Pick<RedisSender, 'send'>> {
    if (route instanceof Error) return { send: () => Promise.resolve(notSent(route.message)) };
    const pinned = await new ServerConnection(route).pin();
    return {
      send: async (...command) => {
        const reply = await pinned.send(...command);
        if (reply.outcome !== 'ok' && staleRoute.test(reply.code)) this.#cache.invalidate();
        else this.noteReply(route);
        return reply;
      },
    };
  }

  noteReply(server: RedisConnection): void {
    this.#idleCheckOf(server).noteReply();
  }

  /** Returns the server to use in place of an open connection. Keeps it if discovery fails. */
  async check(
    server: RedisConnection,
    discover: (silent?: RedisConnection) => Promise<Route>,
  ): Promise<RedisConnection> {
    const found = await (this.#options.followsFailover === true
      ? this.#discoverIfDue(discover)
      : this.#idleCheckOf(server).replacement(
          () => this.#replies(server),
          () => discover(server),
        ));
    return found === undefined || found instanceof Error ? server : found;
  }

  async #discoverIfDue(discover: () => Promise<Route>): Promise<Route | undefined> {
    if (performance.now() - this.#discoveredMs < this.#maxAgeMs) return undefined;
    // Concurrent commands do not each start a discovery.
    this.#discoveredMs = performance.now();
    const found = await discover();
    this.#discoveredMs = performance.now();
    return found;
  }

  /** An error reply counts too, so the account needs no permission for PING. */
  async #replies(server: RedisConnection): Promise<boolean> {
    // A timeout closes the connection, so the next command must be the first to reach its own.
    const how = { signal: neverAborted(), timeoutMs: 3 * this.#options.requestTimeoutMs };
    return Array.isArray(await server.sendAll([['PING']], how).catch(tolerated));
  }

  #idleCheckOf(server: RedisConnection): IdleCheck {
    return getOrInsert(this.#idleChecks, server, () => new IdleCheck());
  }
}
