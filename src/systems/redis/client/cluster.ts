/** The connections to the nodes of a Redis Cluster, its cached slot map, and redirections. */
import {
  FencepostError,
  PermissionError,
  TargetError,
  UsageError,
  expectedError,
} from '../../../base/domain/errors.ts';
import {
  displayEndpoint,
  displayTarget,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../base/domain/target.ts';
import type { Text } from '../../../base/domain/text.ts';
import { ClusterMap, disagreements, noHost, parseNodeList, resolveAddress } from './cluster-map.ts';
import { slotOf } from './hash-slot.ts';
import type { RedisConnectionOptions, RedisConnection } from './connection.ts';
import { tolerated, type Redirection } from './errors.ts';
import { ConnectionPool } from './pool.ts';
import { sendWithEquivalents } from './equivalents.ts';
import { pollServers } from './poll-servers.ts';
import { headStartMs, resultWithin } from '../../../base/platform/silent-members.ts';

/** Ends a loop of nodes that redirect to each other. */
const maxRedirections = 5;

interface NodeReport {
  readonly source: Endpoint;
  readonly map: ClusterMap;
}

type NodeAnswer = NodeReport | FencepostError;

/** Within an epoch, a node that reaches its peers comes before one that is cut off from them. */
function newestFirst(answers: readonly NodeAnswer[]): readonly NodeReport[] {
  return answers
    .filter((answer) => 'map' in answer)
    .sort(({ map: a }, { map: b }) => b.epoch - a.epoch || Number(a.isCutOff) - Number(b.isCutOff));
}

export class Cluster extends ConnectionPool {
  readonly display: string;
  readonly #target: Target;
  readonly #options: RedisConnectionOptions;
  #known: Promise<ClusterMap> | undefined;
  #doubts: readonly string[] = [];
  #disputed = false;
  /** The nodes of the last map, for when the seeds are silent or cut off. */
  #lastNodes: readonly Endpoint[] = [];
  /** The nodes that answered when the last map was fetched. */
  #sources: readonly Endpoint[];

  /** @throws {UsageError} on a bad database number or TLS file */
  constructor(target: Target, options: RedisConnectionOptions) {
    super(target, options);
    this.#target = target;
    this.#options = options;
    this.#sources = target.endpoints;
    this.display = displayTarget(target);
    for (const endpoint of target.endpoints) this.at(endpoint);
  }

  get encrypted(): boolean {
    return this.#target.tls !== undefined;
  }

  /** Warnings about nodes that disagreed or were unreachable when the map was fetched. */
  get doubts(): readonly string[] {
    return this.#doubts;
  }

  /** Whether the nodes returned different maps. */
  get disputed(): boolean {
    return this.#disputed;
  }

  /** The cached slot map. If there is none, all seed nodes are queried in parallel. */
  async map(signal: AbortSignal): Promise<ClusterMap> {
    this.#known ??= this.#fetchMap(signal).catch((error: unknown) => {
      this.#known = undefined;
      throw error;
    });
    return this.#known;
  }

  /** Discards the cached slot map. */
  invalidate(): void {
    this.#known = undefined;
  }

  async refresh(signal: AbortSignal): Promise<ClusterMap> {
    this.invalidate();
    return this.map(signal);
  }

  /**
   * Like `refresh`, but the cached map stays in use until there is a new one.
   * @param except is not queried, because a timeout would close its connection
   */
  async update(signal: AbortSignal, except?: RedisConnection): Promise<void> {
    this.#known = Promise.resolve(await this.#fetchMap(signal, except));
  }

  /** The slot map of one node. The cached map is not changed. */
  async mapOf(endpoint: Endpoint, signal: AbortSignal): Promise<ClusterMap> {
    return (await this.#queryNode(endpoint, signal)).map;
  }

  /** @throws {TargetError} `slot-unserved` */
  async ownerOf(key: Text, signal: AbortSignal): Promise<RedisConnection> {
    const slot = slotOf(key);
    const owner = (await this.map(signal)).ownerOf(slot);
    if (owner === undefined) {
      throw new TargetError(`no node of ${this.display} serves slot ${slot}`, {
        code: 'slot-unserved',
        hint: 'see CLUSTER INFO and CLUSTER NODES on any node',
        definite: true,
      });
    }
    return this.at(owner.endpoint);
  }

  /** The connection to an address that the node at `source` announced. */
  atAnnounced(announced: Endpoint, source: RedisConnection): RedisConnection {
    return this.at(resolveAddress(this.#target, announced, source).reachable);
  }

  /** Follows MOVED and ASK and returns the last reply. A node that redirects has executed nothing. */
  async followRedirections<T>(
    first: { readonly node: RedisConnection; readonly reply: T },
    redirectionOf: (reply: T) => Redirection | undefined,
    sendTo: (node: RedisConnection, kind: Redirection['kind']) => Promise<T>,
  ): Promise<T> {
    let { node, reply } = first;
    for (let count = 0; count < maxRedirections; count += 1) {
      const redirection = redirectionOf(reply);
      if (redirection === undefined) break;
      node = this.atAnnounced(redirection.to, node);
      reply = await sendTo(node, redirection.kind);
    }
    return reply;
  }

  /** The addresses of all nodes, including replicas that are missing from the slot map. */
  async announced(signal: AbortSignal): Promise<readonly NatEntry[]> {
    const map = await this.map(signal).catch(tolerated);
    const mapped = map instanceof Error ? [] : map.nodes;
    const hostless = mapped.some(({ announced }) => announced.host === noHost);
    const unmapped = await this.#poll(
      this.#sources,
      async (node, own) =>
        parseNodeList(await node.send(['CLUSTER', 'NODES'], { signal: own }))
          // The slot map takes precedence, because its addresses are meant for clients.
          .filter(({ id }) => !mapped.some((node) => node.id === id))
          .map(({ host, port }) =>
            resolveAddress(this.#target, { host: hostless ? noHost : host, port }, node),
          ),
      signal,
    );
    const all = [
      ...mapped.map(({ announced, endpoint }) => ({ announced, reachable: endpoint })),
      ...unmapped.flatMap((entries) => (entries instanceof Error ? [] : entries)),
    ];
    return [...new Map(all.map((one) => [displayEndpoint(one.announced), one])).values()];
  }

  #poll<T>(
    endpoints: readonly Endpoint[],
    query: (node: RedisConnection, signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<(T | FencepostError)[]> {
    const nodes = new Set(endpoints.map((endpoint) => this.at(endpoint)));
    return pollServers([...nodes], query, this.#options, signal);
  }

  /**
   * Queries the seeds, and all other known nodes too if the seeds are slow or cut off from
   * their peers. Such a seed may have an old map.
   */
  async #queryNodes(signal: AbortSignal, except?: RedisConnection): Promise<readonly NodeAnswer[]> {
    const isQueried = (node: Endpoint): boolean => this.at(node) !== except;
    const seeds = this.#target.endpoints.filter(isQueried);
    const query = (nodes: readonly Endpoint[]): Promise<NodeAnswer[]> =>
      this.#poll(nodes, (node, own) => this.#queryNode(node.address, own), signal);
    const ofSeeds = query(seeds);
    const prompt = await (this.#lastNodes.length === 0
      ? ofSeeds
      : resultWithin(ofSeeds, headStartMs));
    const [best] = newestFirst(prompt ?? []);
    const others = [...this.#lastNodes, ...(best?.map.nodes ?? []).map(({ endpoint }) => endpoint)];
    if (best?.map.isCutOff === false || others.length === 0) return ofSeeds;
    const answers = await query([...seeds, ...others.filter(isQueried)]);
    // The map's health covers the failures of nodes that the target does not list.
    return answers.filter((answer, index) => index < seeds.length || 'map' in answer);
  }

  async #fetchMap(signal: AbortSignal, except?: RedisConnection): Promise<ClusterMap> {
    const answers = await this.#queryNodes(signal, except);
    const errors = answers.filter((one) => one instanceof FencepostError);
    const [first, ...rest] = newestFirst(answers);
    if (first === undefined) {
      throw (
        errors.find((one) => one instanceof PermissionError || one instanceof UsageError) ??
        errors[0] ??
        new TargetError(`${this.display} has no host`, { code: 'target-unreachable' })
      );
    }
    this.#lastNodes = first.map.nodes.map(({ endpoint }) => endpoint);
    this.#sources = [first, ...rest].map(({ source }) => source);
    const disputes = disagreements(first.map, rest);
    this.#disputed = disputes.length > 0;
    this.#doubts = [
      ...disputes,
      ...errors.map((error) => `a node cannot be queried: ${error.message}`),
    ];
    // A cluster that is still forming has an empty map, which must not be cached.
    if (first.map.nodes.length === 0) this.invalidate();
    return first.map;
  }

  async #queryNode(endpoint: Endpoint, signal: AbortSignal): Promise<NodeReport> {
    const [slots, info] = await sendWithEquivalents(
      this.at(endpoint),
      [
        ['CLUSTER', 'SLOTS'],
        ['CLUSTER', 'INFO'],
      ],
      { signal },
    ).catch((error: unknown) => {
      throw this.#explainDatabase(expectedError(error));
    });
    for (const answer of [slots, info]) {
      if (!(answer instanceof Error)) continue;
      if (/cluster support disabled/i.test(answer.message)) throw this.#notClustered(endpoint);
      throw answer;
    }
    return { source: endpoint, map: ClusterMap.parse(this.#target, endpoint, slots, info) };
  }

  #explainDatabase(error: FencepostError): FencepostError {
    if (error.code !== 'no-such-database' && !error.message.includes('SELECT is not allowed'))
      return error;
    return new UsageError(`${this.display} has no database ${this.#target.path}`, {
      code: 'bad-target',
      hint: 'Redis Cluster has only database 0. On Valkey 9 or later, check the cluster-databases setting.',
    });
  }

  #notClustered(endpoint: Endpoint): UsageError {
    return new UsageError(`${displayEndpoint(endpoint)} is not a node of a Redis Cluster`, {
      code: 'not-a-cluster',
      hint: 'use redis:// for a single server, redis+sentinel:// for its sentinels, redlock:// for independent ones',
    });
  }
}
