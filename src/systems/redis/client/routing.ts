/**
 * Routes a lock protocol's commands to the current primary. A command is tried again only if it was
 * not sent, or if the server refused it with READONLY, CLUSTERDOWN, MOVED or ASK. An unknown
 * outcome is final.
 */
import { TargetError, UsageError, type FencepostError } from '../../../base/domain/errors.ts';
import {
  displayTarget,
  reachableAt,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../base/domain/target.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { Cluster } from './cluster.ts';
import { parseRedirection, tolerated } from './errors.ts';
import { keyOf } from './hash-slot.ts';
import {
  connectionOptions,
  notSent,
  serverConnection,
  ServerConnection,
  type ClientOptions,
  type RedisCommand,
  type RedisReply,
  type RedisSender,
  type TargetConnection,
} from './outcomes.ts';
import { ConnectionPool } from './pool.ts';
import { Sentinel, Sentinels } from './sentinel.ts';
import { primaryNameOf } from '../target.ts';
import { RouteGuard, type Route } from './route-guard.ts';

/**
 * Opens and authenticates the first connections to a target.
 * @throws {UsageError} `protocol-target` if the target is not a single server, Sentinel or Cluster
 * @throws {TargetError} `target-unreachable` @throws {PermissionError} `target-refused`
 */
export async function connectToTarget(options: ClientOptions): Promise<TargetConnection> {
  const connection = connectionFor(options);
  const failure = await connection.open();
  if (failure === undefined) return connection;
  connection.close();
  throw failure;
}

function connectionFor(options: ClientOptions): AddressRouter | SentinelRouter | ClusterRouter {
  const { target } = options;
  if (target.kind === 'redis') return new AddressRouter(options);
  if (target.kind === 'redis-sentinel') return new SentinelRouter(options);
  if (target.kind === 'redis-cluster') return new ClusterRouter(options);
  throw new UsageError(
    `${displayTarget(target)} is not a Redis target with one primary for each lock`,
    {
      code: 'protocol-target',
      hint: 'this lock protocol requires a redis://, redis+sentinel:// or redis+cluster:// target',
    },
  );
}

/** The addresses that Sentinel or Cluster announce to clients. Empty for a single server. */
export async function redisServers(options: ClientOptions): Promise<readonly NatEntry[]> {
  const connection = await connectToTarget(options);
  try {
    return await connection.announced();
  } finally {
    connection.close();
  }
}

/** A connection to one sentinel, opened on first use. */
export function sentinelConnection(options: ClientOptions, endpoint: Endpoint): ServerConnection {
  return new ServerConnection(new Sentinel(options.target, endpoint, connectionOptions(options)));
}

function failedWith(reply: RedisReply, ...codes: readonly string[]): boolean {
  return reply.outcome === 'fail' && codes.includes(reply.code);
}

/** One address, which a failover can move while a connection to the demoted server stays open. */
class AddressRouter implements TargetConnection {
  readonly #options: ClientOptions;
  #server: ServerConnection;
  /** Other requests may still be waiting for it. */
  #demoted: ServerConnection | undefined;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#server = serverConnection(options, options.target.endpoints[0]);
  }

  open(): Promise<FencepostError | undefined> {
    return this.#server.open();
  }

  async send(...command: RedisCommand): Promise<RedisReply> {
    const server = this.#server;
    const reply = await server.send(...command);
    if (!failedWith(reply, 'READONLY')) return reply;
    if (this.#server === server) {
      this.#demoted?.close();
      this.#demoted = server;
      this.#server = serverConnection(this.#options, this.#options.target.endpoints[0]);
    }
    return this.#server.send(...command);
  }

  pin(): Promise<Pick<RedisSender, 'send'>> {
    return this.#server.pin();
  }

  primaries(): Promise<readonly ServerConnection[]> {
    return this.#server.primaries();
  }

  servers(): Promise<readonly ServerConnection[]> {
    return this.#server.servers();
  }

  announced(): Promise<readonly NatEntry[]> {
    return this.#server.announced();
  }

  close(): void {
    this.#demoted?.close();
    this.#server.close();
  }
}

/** An isolated primary of a Sentinel group keeps answering, so only the sentinels reveal a failover. */
const sentinelRouteMaxAgeMs = 50;
/** An isolated cluster node refuses commands, unless `cluster-allow-reads-when-down` is set. */
const clusterRouteMaxAgeMs = 1000;

class SentinelRouter implements TargetConnection {
  readonly #target: Target;
  readonly #sentinels: Sentinels;
  readonly #pool: ConnectionPool;
  readonly #guard: RouteGuard;
  #primary: Promise<Route> | undefined;

  constructor(options: ClientOptions) {
    this.#target = options.target;
    this.#sentinels = new Sentinels(
      options.target,
      connectionOptions(options),
      primaryNameOf(options.target),
    );
    this.#guard = new RouteGuard(options, this, sentinelRouteMaxAgeMs);
    this.#pool = new ConnectionPool(options.target, connectionOptions(options));
  }

  async open(): Promise<FencepostError | undefined> {
    const route = await this.#route();
    if (route instanceof Error) return route;
    const failure = await new ServerConnection(route).open();
    if (failure === undefined) this.#guard.noteReply(route);
    return failure;
  }

  async send(...command: RedisCommand): Promise<RedisReply> {
    const attempt = async (): Promise<RedisReply> =>
      (await this.#guard.pin(await this.#route())).send(...command);
    const reply = await attempt();
    return failedWith(reply, 'connect-failed', 'READONLY') ? attempt() : reply;
  }

  async pin(): Promise<Pick<RedisSender, 'send'>> {
    const route = await this.#route();
    const unreachable =
      !(route instanceof Error) && (await new ServerConnection(route).open()) !== undefined;
    return this.#guard.pin(unreachable ? await this.#route() : route);
  }

  async primaries(): Promise<readonly ServerConnection[]> {
    const route = await this.#route();
    if (route instanceof Error) throw route;
    return [new ServerConnection(route)];
  }

  async servers(): Promise<readonly ServerConnection[]> {
    const announced = await this.#sentinels.announced(neverAborted(), true);
    const servers = announced.map(({ reachable }) => this.#pool.at(reachable));
    return [...this.#sentinels.members, ...servers].map((one) => new ServerConnection(one));
  }

  announced(): Promise<readonly NatEntry[]> {
    return this.#sentinels.announced(neverAborted());
  }

  invalidate(): void {
    this.#primary = undefined;
  }

  close(): void {
    this.#sentinels.close();
    this.#pool.close();
  }

  /** Repeats discovery before a reconnect, because a demoted primary still answers reads. */
  async #route(): Promise<Route> {
    const cached = this.#primary;
    const route = await cached;
    if (!(route instanceof Error) && route?.isOpen === true) {
      const checked = await this.#guard.check(route, () => this.#discover());
      if (checked !== route) this.#primary = Promise.resolve(checked);
      if (checked !== route || checked.isOpen) return checked;
    }
    if (this.#primary === cached) this.invalidate();
    this.#primary ??= this.#discover();
    return this.#primary;
  }

  #discover(): Promise<Route> {
    return this.#sentinels
      .primaryForClients(neverAborted())
      .then((primary) => this.#pool.at(reachableAt(this.#target, primary)), tolerated);
  }
}

class ClusterRouter implements TargetConnection {
  readonly #seeds: readonly Endpoint[];
  readonly #cluster: Cluster;
  readonly #guard: RouteGuard;

  constructor(options: ClientOptions) {
    this.#seeds = options.target.endpoints;
    this.#cluster = new Cluster(options.target, connectionOptions(options));
    this.#guard = new RouteGuard(options, this.#cluster, clusterRouteMaxAgeMs);
  }

  async open(): Promise<FencepostError | undefined> {
    const attempts = this.#at(this.#seeds).map((seed) => seed.open());
    const allFailed = await Promise.any(
      attempts.map(async (attempt) => {
        const failure = await attempt;
        if (failure !== undefined) throw failure;
        return false;
      }),
    ).catch(() => true);
    if (allFailed) return attempts[0];
    return this.primaries().then(() => undefined, tolerated);
  }

  async send(...command: RedisCommand): Promise<RedisReply> {
    const key = keyOf(command) ?? stringToText('');
    let node = await this.#route(key);
    let reply = await this.#sendTo(node, command, false);
    if (failedWith(reply, 'connect-failed', 'CLUSTERDOWN')) {
      node = await this.#route(key);
      reply = await this.#sendTo(node, command, false);
    }
    if (node instanceof Error) return reply;
    return this.#cluster.followRedirections(
      { node, reply },
      (one) => (one.outcome === 'fail' ? parseRedirection(one.detail ?? '') : undefined),
      (next, kind) => this.#sendTo(next, command, kind === 'ask'),
    );
  }

  async pin(key: string): Promise<Pick<RedisSender, 'send'>> {
    return this.#guard.pin(await this.#route(stringToText(key)));
  }

  async primaries(): Promise<readonly ServerConnection[]> {
    const map = await this.#cluster.map(neverAborted()).catch(tolerated);
    if (!(map instanceof Error) && map.primaries.length > 0) {
      return this.#at(map.primaries.map(({ endpoint }) => endpoint));
    }
    throw new TargetError(`no node of ${this.#cluster.display} returned a slot map`, {
      code: 'target-unreachable',
      hint: 'see CLUSTER INFO and CLUSTER NODES on any node',
      definite: true,
    });
  }

  async servers(): Promise<readonly ServerConnection[]> {
    return this.#at((await this.announced()).map(({ reachable }) => reachable));
  }

  announced(): Promise<readonly NatEntry[]> {
    return this.#cluster.announced(neverAborted());
  }

  close(): void {
    this.#cluster.close();
  }

  #at(endpoints: readonly Endpoint[]): readonly ServerConnection[] {
    const nodes = new Set(endpoints.map((endpoint) => this.#cluster.at(endpoint)));
    return [...nodes].map((node) => new ServerConnection(node));
  }

  async #route(key: Text): Promise<Route> {
    const owner = (): Promise<Route> => this.#cluster.ownerOf(key, neverAborted()).catch(tolerated);
    const route = await owner();
    if (route instanceof Error) this.#cluster.invalidate();
    if (route instanceof Error || !route.isOpen) return route;
    return this.#guard.check(route, (silent) =>
      this.#cluster.update(neverAborted(), silent).then(owner, tolerated),
    );
  }

  async #sendTo(route: Route, command: RedisCommand, asking: boolean): Promise<RedisReply> {
    const pinned = await this.#guard.pin(route);
    if (asking) {
      const reply = await pinned.send('ASKING');
      if (reply.outcome !== 'ok') return notSent(reply.detail ?? reply.code);
    }
    return pinned.send(...command);
  }
}
