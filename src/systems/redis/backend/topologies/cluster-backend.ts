/**
 * The Redis Cluster backend. It applies the single-server code to the node that serves each lock's
 * slot. A listing scans all primaries in parallel.
 */
import { Interrupted } from '../../../../base/domain/errors.ts';
import { selectConventions } from '../../../../locks/conventions/convention-set.ts';
import type { Restoration } from '../../../../locks/restoration.ts';
import { redisConventions } from '../../conventions/built-in.ts';
import { groupId } from '../../../../locks/model/cluster-id.ts';
import { known, unknown, type Known } from '../../../../base/domain/known.ts';
import type { Cleaning } from '../../../../locks/model/leftovers.ts';
import type { LockRef, LockSnapshot } from '../../../../locks/model/lock.ts';
import type { ServerInfo } from '../../../../locks/model/server-info.ts';
import { displayEndpoint, type Target } from '../../../../base/domain/target.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { cleanLeftovers } from '../release/clean.ts';
import { redisColumns } from '../columns.ts';
import type { Backend, BackendOptions, ListTally, LockQuery } from '../../../../locks/backend.ts';
import { flatten } from '../../../../locks/streams.ts';
import { differingSlot, type ClusterMap, type ClusterNode } from '../../client/cluster-map.ts';
import { ClusterSender } from '../../client/cluster-sender.ts';
import { Cluster } from '../../client/cluster.ts';
import type { RedisConnection } from '../../client/connection.ts';
import { tolerated } from '../../client/errors.ts';
import { slotOf } from '../../client/hash-slot.ts';
import { followLocks } from '../follow.ts';
import { clusterPrimaries } from '../tracking/primaries.ts';
import { lockHistory } from '../history.ts';
import { readIdentity } from '../release/identity.ts';
import { inspectLock, type InspectContext, candidateKeys } from '../inspect.ts';
import { locateSerialized } from '../locate.ts';
import { leftoversKey } from '../release/leftovers.ts';
import { listLocks, type ListContext } from '../list.ts';
import { recordRestoration } from '../release/undo.ts';
import { contextOf } from '../server-view.ts';
import { mergePages } from './merge-pages.ts';
import { previewRelease } from '../release/preview.ts';
import { probeServer } from '../probe.ts';
import { RecordReader } from '../reader.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { releaseLock, type ReleaseContext } from '../release/release.ts';
import { sampleLease } from '../sample.ts';
import type { SnapshotContext } from '../snapshot.ts';
import { preflightClean, preflightRelease } from '../release/preflight.ts';
import { grantOf } from '../release/grant.ts';
import type { RedisBackend } from '../types.ts';
import { noteOtherDatabases } from '../databases.ts';
import { findJobs } from '../jobs/find-jobs.ts';
import { clusterJobServers } from '../jobs/servers.ts';
import type { RequestSampler } from '../../../../locks/request-sampler.ts';
import { redisSampler } from '../requests/request-sampler.ts';
import { findWaiters } from '../waiters/find-waiters.ts';
import { waitersLeftAsleep } from '../waiters/left-asleep.ts';
import { withAwaitedCounters } from '../waiters/awaited-counters.ts';
import { reachable, type WaiterContext } from '../waiters/sleepers.ts';
import type { Waiters } from '../../../../locks/model/holder.ts';
import { NodeReader, withMove } from './cluster-node-reader.ts';

/**
 * Connects lazily.
 * @throws {UsageError} if the database or a TLS file is invalid
 */
export function openClusterBackend(target: Target, options: BackendOptions): Promise<RedisBackend> {
  const conventions = selectConventions(redisConventions, options);
  return Promise.resolve(new ClusterBackend(new Cluster(target, options), conventions, target));
}

/** Reads one node's pages, and their auxiliary keys on any node. */
interface Shard {
  readonly connection: RedisConnection;
  readonly sender: ClusterSender;
  readonly reader: RecordReader;
}

class ClusterBackend implements Backend {
  readonly kind = 'redis-cluster';
  readonly columns = redisColumns;
  readonly follow: Backend['follow'] = (query) => {
    const primaries = clusterPrimaries(this.#cluster, (connection, signal) => {
      const shard = this.#shard(connection);
      return {
        ...shard,
        conventions: this.#conventions,
        context: () => this.#context(shard, signal),
      };
    });
    return followLocks(primaries, this.#conventions, query);
  };
  readonly cleaning: Cleaning = {
    can: true,
    preflight: async (seen, signal) =>
      preflightClean(await this.#cluster.ownerOf(leftoversKey(seen), signal), seen, signal),
    clean: async (seen, how, signal) => {
      await this.#cluster.refresh(signal);
      return cleanLeftovers(await this.#shardOf(leftoversKey(seen), signal), seen, how, signal);
    },
  };
  readonly requestSampler: RequestSampler;
  readonly #cluster: Cluster;
  readonly #target: Target;
  readonly #conventions: RedisConventions;

  constructor(cluster: Cluster, conventions: RedisConventions, target: Target) {
    this.#target = target;
    this.#cluster = cluster;
    this.#conventions = conventions;
    this.requestSampler = redisSampler(async (signal) => {
      const { primaries } = await cluster.refresh(signal);
      return primaries.map(({ endpoint }) => cluster.at(endpoint));
    }, conventions);
  }

  get display(): string {
    return this.#cluster.display;
  }

  async probe(signal: AbortSignal): Promise<ServerInfo> {
    const map = await this.#cluster.refresh(signal);
    const [first] = map.primaries;
    const probes = await Promise.all(
      map.primaries.map(({ endpoint }) =>
        probeServer(this.#cluster.at(endpoint), signal).catch(tolerated),
      ),
    );
    const found = probes.find((one) => !(one instanceof Error));
    if (first === undefined || found === undefined || found instanceof Error) {
      throw probes.find((one) => one instanceof Error) ?? new Interrupted();
    }
    const down = probes.find((one) => one instanceof Error);
    const replicas = map.nodes.length - map.primaries.length;
    return {
      ...found,
      topology: known(`cluster of ${map.primaries.length} primaries, ${replicas} replicas`),
      clusterId: clusterIdOf(map),
      server: { ...found.server, doubts: this.#cluster.doubts },
      healthy: known(
        down === undefined ? map.health : { can: false, reason: `a primary: ${down.message}` },
      ),
    };
  }

  list(query: LockQuery, signal: AbortSignal): ReturnType<Backend['list']> {
    const tally: ListTally = { read: 0, others: 0, hidden: 0, holes: [] };
    const pages = withAwaitedCounters(
      this.#pages(query, tally, signal),
      query,
      () => this.#waiterContext(signal),
      (ref) => this.inspect(ref, signal),
    );
    return { locks: flatten(pages), tally };
  }

  async *#pages(
    query: LockQuery,
    tally: ListTally,
    signal: AbortSignal,
  ): AsyncGenerator<readonly LockSnapshot[]> {
    // Read for each listing, because a scan is not notified when slots move.
    const map = await this.#cluster.refresh(signal);
    const { disputed } = this.#cluster;
    if (!map.health.can) tally.holes.push(map.health.reason);
    const { ratePerSecond, ...rest } = query;
    const share =
      ratePerSecond === undefined ? undefined : ratePerSecond / Math.max(1, map.primaries.length);
    const streams = map.primaries.map((node) =>
      listLocks(this.#listContext(node, signal), { ...rest, ratePerSecond: share }, tally, signal),
    );
    let failed = 0;
    yield* mergePages(streams, (error, index) => {
      failed += 1;
      const failure = tolerated(error);
      // Fail the listing only if every primary fails.
      if (failed === streams.length) throw failure;
      const node = map.primaries[index];
      const where = node === undefined ? '?' : displayEndpoint(node.endpoint);
      tally.holes.push(`the locks of ${where}: ${failure.message}`);
    });
    const moved = await this.#movedSince(map, disputed, signal);
    if (moved !== undefined) tally.holes.push(moved);
    if (tally.read === tally.others && failed === 0) {
      const primaries = map.primaries.map(({ endpoint }) => this.#cluster.at(endpoint));
      await noteOtherDatabases(this.#target, primaries, tally, signal);
    }
  }

  /** Detects slot moves, which can take a lock from an unscanned range to a scanned one. */
  async #movedSince(
    before: ClusterMap,
    disputed: boolean,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const now = await this.#cluster.refresh(signal).catch(tolerated);
    if (now instanceof Error) {
      return `cannot confirm that no slot moved during the listing: ${now.message}`;
    }
    // Nodes learn of a move at different times.
    const changed =
      differingSlot(before, now) !== undefined || (!disputed && this.#cluster.disputed);
    return changed ? 'slots moved during the listing: locks may be missing, list again' : undefined;
  }

  #listContext(node: ClusterNode, signal: AbortSignal): ListContext {
    const shard = this.#shard(this.#cluster.at(node.endpoint));
    const reader = new NodeReader(shard.sender, this.#cluster, node);
    return {
      ...shard,
      reader,
      conventions: this.#conventions,
      context: () => this.#context(shard, signal),
    };
  }

  async locate(name: Text, signal: AbortSignal): Promise<string | undefined> {
    return locateSerialized((await this.#shardOf(name, signal)).reader, name, signal);
  }

  async inspect(ref: LockRef, signal: AbortSignal): ReturnType<Backend['inspect']> {
    const { context, home } = await this.#reachableContext(ref, signal);
    const seen = await inspectLock(context, ref);
    if (seen === undefined) return undefined;
    const key = seen.identity === undefined ? (seen.key ?? home) : this.#keyOf(seen);
    if (slotOf(key) === slotOf(home)) return withMove(seen, context.sender.aheadAt(key));
    // The lock's key is in another slot than its name, so inspect it on that slot's node.
    const there = await this.#backendContext(key, signal);
    const again = await inspectLock(there, ref);
    return again && withMove(again, there.sender.aheadAt(key));
  }

  history(ref: LockRef, signal: AbortSignal, seen?: LockSnapshot): ReturnType<Backend['history']> {
    return lockHistory(async () => (await this.#reachableContext(ref, signal)).context, ref, seen);
  }

  async sample(...args: Parameters<Backend['sample']>): ReturnType<Backend['sample']> {
    const [seen, forMs, signal, onProgress] = args;
    const { connection, reader } = await this.#shardOf(this.#keyOf(seen), signal);
    const conventions = this.#conventions;
    return sampleLease({ connection, reader, conventions }, seen, { forMs, signal, onProgress });
  }

  async findWaiters(
    locks: readonly LockSnapshot[],
    forMs: number,
    signal: AbortSignal,
  ): Promise<readonly Waiters[]> {
    return findWaiters(await this.#waiterContext(signal), locks, forMs);
  }

  readonly findJobs: NonNullable<Backend['findJobs']> = (...args) =>
    findJobs({ ...clusterJobServers(this.#cluster), conventions: this.#conventions }, ...args);

  async remainingBlocker(
    seen: LockSnapshot,
    signal: AbortSignal,
  ): Promise<Known<string | undefined>> {
    return waitersLeftAsleep(await this.#waiterContext(signal), seen);
  }

  async #waiterContext(signal: AbortSignal): Promise<WaiterContext> {
    const { nodes } = await this.#cluster.map(signal);
    const servers = await reachable(
      nodes.map(({ endpoint }) => this.#cluster.at(endpoint)),
      signal,
    );
    const sender = new ClusterSender(this.#cluster, servers[0]);
    return { sender, servers, conventions: this.#conventions, signal };
  }

  preview(...[seen, how]: Parameters<Backend['preview']>): ReturnType<Backend['preview']> {
    return previewRelease(this.#conventions, seen, how);
  }

  async preflight(...args: Parameters<Backend['preflight']>): ReturnType<Backend['preflight']> {
    const [seen, how, signal] = args;
    const connection = await this.#cluster.ownerOf(this.#keyOf(seen), signal);
    return preflightRelease({ connection, conventions: this.#conventions }, seen, how, signal);
  }

  async release(...args: Parameters<Backend['release']>): ReturnType<Backend['release']> {
    const [seen, how, signal] = args;
    await this.#cluster.refresh(signal);
    const { connection, sender, reader } = await this.#shardOf(this.#keyOf(seen), signal);
    const context: ReleaseContext = {
      connection,
      conventions: this.#conventions,
      reading: { sender, reader },
      ahead: (to) => this.#cluster.atAnnounced(to, connection),
    };
    return releaseLock(context, seen, how, signal);
  }

  restoration(saved: unknown, signal: AbortSignal): Promise<Restoration> {
    return recordRestoration((key) => this.#cluster.ownerOf(key, signal), saved, signal);
  }

  get servers(): RedisBackend['servers'] {
    return { cluster: this.#cluster, encrypted: this.#cluster.encrypted };
  }

  close(): Promise<void> {
    this.#cluster.close();
    return Promise.resolve();
  }

  /** The key that holds the grant. Its slot selects the node. */
  #keyOf(seen: LockSnapshot): Text {
    if (seen.identity === undefined) return seen.ref.name;
    const { record, convention, holder } = readIdentity(seen.identity.record, this.#conventions);
    return (grantOf(record, convention, holder) ?? record).key;
  }

  async #shardOf(key: Text, signal: AbortSignal): Promise<Shard> {
    return this.#shard(await this.#cluster.ownerOf(key, signal));
  }

  #shard(connection: RedisConnection): Shard {
    const sender = new ClusterSender(this.#cluster, connection);
    return { connection, sender, reader: new RecordReader(sender, slotOf) };
  }

  /** The node of the first key that the name can refer to and that is reachable. */
  async #reachableContext(
    ref: LockRef,
    signal: AbortSignal,
  ): Promise<{ context: InspectContext & Shard; home: Text }> {
    const map = await this.#cluster.map(signal);
    const failures = new Map<string | undefined, Error>();
    for (const home of candidateKeys(ref, this.#conventions)) {
      const node = map.ownerOf(slotOf(home))?.id;
      const context =
        failures.get(node) ?? (await this.#backendContext(home, signal).catch(tolerated));
      if (!(context instanceof Error)) return { context, home };
      failures.set(node, context);
    }
    throw [...failures.values()][0] ?? new Interrupted();
  }

  async #backendContext(name: Text, signal: AbortSignal): Promise<InspectContext & Shard> {
    await this.#cluster.map(signal);
    const shard = await this.#shardOf(name, signal);
    return {
      ...shard,
      conventions: this.#conventions,
      context: await this.#context(shard, signal),
      signal,
    };
  }

  async #context(shard: Shard, signal: AbortSignal): Promise<SnapshotContext> {
    const context = await contextOf(shard, signal);
    return { ...context, server: { ...context.server, doubts: this.#cluster.doubts }, slotOf };
  }
}

/** CLUSTER SLOTS omits failed replicas and nodes without slots. */
function clusterIdOf({ nodes }: ClusterMap): ServerInfo['clusterId'] {
  if (nodes.length === 0) return unknown('no Cluster node has any slot assigned');
  const ids = nodes.map(({ id }) => id);
  return known(groupId('nodes', ids));
}
