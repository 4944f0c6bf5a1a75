/** The backend for one Redis server, addressed directly or through sentinels. */
import type { Endpoint, Target } from '../../../base/domain/target.ts';
import { selectConventions } from '../../../locks/conventions/convention-set.ts';
import { redisConventions } from '../conventions/built-in.ts';
import type { Backend, BackendOptions, ListTally } from '../../../locks/backend.ts';
import { flatten } from '../../../locks/streams.ts';
import { known, valueOf } from '../../../base/domain/known.ts';
import type { ServerView, LockSnapshot } from '../../../locks/model/lock.ts';
import type { ServerInfo } from '../../../locks/model/server-info.ts';
import type { ReleaseResult } from '../../../locks/model/release.ts';
import { refusedRelease } from '../../../locks/release-results.ts';
import { cleanLeftovers } from './release/clean.ts';
import { redisColumns } from './columns.ts';
import { RedisConnection } from '../client/connection.ts';
import { followLocks } from './follow.ts';
import { onePrimary } from './tracking/primaries.ts';
import { lockHistory } from './history.ts';
import { inspectLock, type InspectContext } from './inspect.ts';
import { listLocks, type ListContext } from './list.ts';
import { previewRelease } from './release/preview.ts';
import { probeServer } from './probe.ts';
import { RecordReader } from './reader.ts';
import { releaseLock, type ReleaseContext } from './release/release.ts';
import { Sentinels } from '../client/sentinel.ts';
import { recordRestoration } from './release/undo.ts';
import { contextOf, lineageOf, readServerFacts, oneNode } from './server-view.ts';
import { sampleLease } from './sample.ts';
import type { SnapshotContext } from './snapshot.ts';
import { preflightClean, preflightRelease } from './release/preflight.ts';
import { noteOtherDatabases } from './databases.ts';
import {
  agreement,
  doubts,
  health,
  stillPrimary,
  type SentinelView,
} from '../client/sentinel-view.ts';
import type { RedisBackend } from './types.ts';
import { findJobs } from './jobs/find-jobs.ts';
import { oneJobServer } from './jobs/servers.ts';
import { redisSampler } from './requests/request-sampler.ts';
import { locate } from './locate.ts';
import { withAwaitedCounters } from './waiters/awaited-counters.ts';
import { findWaiters } from './waiters/find-waiters.ts';
import { waitersLeftAsleep } from './waiters/left-asleep.ts';
import type { WaiterContext } from './waiters/sleepers.ts';

/**
 * Connects on the first request.
 * @throws {UsageError} if the database or a TLS file is invalid
 */
export function openRedisBackend(target: Target, options: BackendOptions): Promise<RedisBackend> {
  const connection = new RedisConnection(target, options);
  return Promise.resolve(redisBackend(target, connection, options));
}

/**
 * Connects lazily. Each new connection queries the sentinels for the current primary.
 * @throws {UsageError} if the target names no primary, or a TLS file is invalid
 */
export function openSentinelBackend(
  target: Target,
  options: BackendOptions,
): Promise<RedisBackend> {
  const sentinels = new Sentinels(target, options);
  const located = async (signal: AbortSignal): Promise<Endpoint> =>
    (await sentinels.view(signal)).primary;
  const connection = new RedisConnection(target, options, located);
  return Promise.resolve(redisBackend(target, connection, options, sentinels));
}

function redisBackend(
  target: Target,
  connection: RedisConnection,
  options: BackendOptions,
  sentinels?: Sentinels,
): RedisBackend {
  const conventions = selectConventions(redisConventions, options);
  const reader = new RecordReader(connection);
  const context = (signal: AbortSignal): Promise<SnapshotContext> =>
    readContext(connection, sentinels, signal);
  const listContext = (signal: AbortSignal): ListContext => {
    return { sender: connection, reader, conventions, context: () => context(signal) };
  };
  const backendContext = async (signal: AbortSignal): Promise<InspectContext> => ({
    ...listContext(signal),
    context: await context(signal),
    signal,
  });
  const waiterContext = (signal: AbortSignal): WaiterContext => {
    return { sender: connection, servers: [connection], conventions, signal };
  };
  const inspect: Backend['inspect'] = async (ref, signal) =>
    inspectLock(await backendContext(signal), ref);
  return {
    kind: 'redis',
    display: connection.display,
    columns: redisColumns,
    servers: { connection, ...(sentinels && { sentinels }), encrypted: target.tls !== undefined },
    list(query, signal) {
      const tally = { read: 0, others: 0, hidden: 0, holes: [] };
      const locks = withAwaitedCounters(
        listLocks(listContext(signal), query, tally, signal),
        query,
        () => Promise.resolve(waiterContext(signal)),
        (ref) => inspect(ref, signal),
      );
      return { locks: flatten(withScope(locks, { target, connection }, tally, signal)), tally };
    },
    follow: (query) =>
      followLocks(onePrimary(connection, listContext, sentinels), conventions, query),
    inspect,
    locate: (name, signal) => locate({ target, connection, options, conventions }, name, signal),
    probe: (signal) => probe(connection, sentinels, signal),
    lineage: async (signal) => lineageOf(await readServerFacts(connection, { signal })),
    history: (ref, signal, seen) => lockHistory(() => backendContext(signal), ref, seen),
    sample: (seen, forMs, signal, onProgress) =>
      sampleLease({ connection, reader, conventions }, seen, { forMs, signal, onProgress }),
    findWaiters: (locks, forMs, signal) => findWaiters(waiterContext(signal), locks, forMs),
    requestSampler: redisSampler(() => Promise.resolve([connection]), conventions),
    findJobs: (...args) => findJobs({ ...oneJobServer(connection), conventions }, ...args),
    remainingBlocker: (seen, signal) => waitersLeftAsleep(waiterContext(signal), seen),
    preview: (seen, how) => previewRelease(conventions, seen, how),
    ...writesOn({ connection, conventions }, sentinels),
    close() {
      connection.close();
      sentinels?.close();
      return Promise.resolve();
    },
  };
}

async function probe(
  connection: RedisConnection,
  sentinels: Sentinels | undefined,
  signal: AbortSignal,
): Promise<ServerInfo> {
  const found = await probeServer(connection, signal);
  const view = await sentinels?.view(signal);
  return view === undefined ? found : { ...found, ...seenBySentinels(found, view) };
}

async function readContext(
  connection: RedisConnection,
  sentinels: Sentinels | undefined,
  signal: AbortSignal,
): Promise<SnapshotContext> {
  const context = await contextOf({ connection }, signal);
  const seen = named(await sentinels?.view(signal), connection.endpoint);
  return { ...context, server: { ...context.server, ...seen } };
}

/** After the last page, names what a listing of one database on one server leaves out. */
async function* withScope(
  pages: AsyncIterable<readonly LockSnapshot[]>,
  { target, connection }: { readonly target: Target; readonly connection: RedisConnection },
  tally: ListTally,
  signal: AbortSignal,
): AsyncGenerator<readonly LockSnapshot[]> {
  let found = false;
  for await (const page of pages) {
    found = true;
    yield page;
  }
  if (tally.server?.doubts?.includes(oneNode(connection.endpoint)) === true) {
    tally.outOfReach = ['the other nodes of the cluster were not read'];
  }
  if (!found) await noteOtherDatabases(target, [connection], tally, signal);
}

/**
 * Before each release or cleanup, confirms with the sentinels that the server is still the primary.
 */
function writesOn(
  backendContext: ReleaseContext,
  sentinels: Sentinels | undefined,
): Pick<Backend, 'preflight' | 'release' | 'restoration' | 'cleaning'> {
  const { connection } = backendContext;
  const replaced = async (signal: AbortSignal): Promise<ReleaseResult | undefined> => {
    if (sentinels === undefined) return undefined;
    // Connect first, so that there is an address to compare.
    await connection.session(signal);
    const still = stillPrimary(await sentinels.view(signal), connection.endpoint);
    return still.can ? undefined : refusedRelease(still.reason, still.remedy);
  };
  return {
    preflight: (seen, how, signal) => preflightRelease(backendContext, seen, how, signal),
    release: async (seen, how, signal) =>
      (await replaced(signal)) ?? releaseLock(backendContext, seen, how, signal),
    restoration: (saved, signal) =>
      recordRestoration(() => Promise.resolve(connection), saved, signal),
    cleaning: {
      can: true,
      preflight: (seen, signal) => preflightClean(connection, seen, signal),
      clean: async (seen, how, signal) =>
        (await replaced(signal)) ??
        cleanLeftovers({ connection, sender: connection }, seen, how, signal),
    },
  };
}

/** The sentinels' agreement and warnings for the server at this address. */
function named(
  view: SentinelView | undefined,
  endpoint: string,
): Pick<ServerView, 'via' | 'doubts'> {
  if (view === undefined) return {};
  const still = stillPrimary(view, endpoint);
  return {
    via: agreement(view),
    doubts: [...doubts(view), ...(still.can ? [] : [still.reason])],
  };
}

function seenBySentinels(found: ServerInfo, view: SentinelView): Partial<ServerInfo> {
  const serverHealth = found.healthy;
  const { endpoint } = found.server;
  const topology = valueOf(found.topology) ?? 'primary';
  return {
    topology: known(`${topology} (${agreement(view)})`),
    server: { ...found.server, ...named(view, endpoint) },
    writable: found.writable.can ? stillPrimary(view, endpoint) : found.writable,
    // The server's own report takes priority: it knows of a failover before the sentinels agree.
    healthy:
      serverHealth.kind === 'known' && !serverHealth.value.can ? serverHealth : known(health(view)),
  };
}
