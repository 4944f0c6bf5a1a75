/** The Redlock backend: independent servers that grant locks by majority. */
import pLimit from 'p-limit';
import { selectConventions } from '../../../../locks/conventions/convention-set.ts';
import { redisConventions } from '../../conventions/built-in.ts';
import { FencepostError, Interrupted } from '../../../../base/domain/errors.ts';
import type { FenceRecord } from '../../../../locks/model/fence.ts';
import { unknown, type Known } from '../../../../base/domain/known.ts';
import type { RenewalSample } from '../../../../locks/model/lease.ts';
import type { LockDetail, LockRef, LockSnapshot } from '../../../../locks/model/lock.ts';
import type { ServerInfo } from '../../../../locks/model/server-info.ts';
import type { ReleasePreview, ReleaseResult, Preflight } from '../../../../locks/model/release.ts';
import { displayTarget, type Target } from '../../../../base/domain/target.ts';
import type { Cleaning } from '../../../../locks/model/leftovers.ts';
import { redlockColumns } from '../columns.ts';
import type {
  Backend,
  BackendOptions,
  ListTally,
  LockHistory,
  LockQuery,
} from '../../../../locks/backend.ts';
import { flatten } from '../../../../locks/streams.ts';
import { RedisConnection } from '../../client/connection.ts';
import { tolerated } from '../../client/errors.ts';
import { toDetail, type InspectContext } from '../inspect.ts';
import { listLocks } from '../list.ts';
import { clockOffset, probeServer } from '../probe.ts';
import { RecordReader } from '../reader.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { contextOf } from '../server-view.ts';
import {
  firstGrant,
  grantOn,
  joinReleaseOutcomes,
  previewRedlock,
  unreached,
  type NodeOutcome,
  joinPreflights,
  untouched,
} from './redlock-release.ts';
import {
  combine,
  copiesOf,
  heldRecords,
  majorityUnread,
  readRedlockIdentity,
} from './redlock-view.ts';
import { mergeServerInfo, refuseTwice, withUnproven, answering } from './redlock-servers.ts';
import { releaseLock } from '../release/release.ts';
import { combineSamples } from './redlock-sample.ts';
import { sampleLease } from '../sample.ts';
import type { SnapshotContext } from '../snapshot.ts';
import { majorityOf } from './redlock-votes.ts';
import { readCopies, type Source, hasOwner, type RedlockMember } from './redlock-read.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { refusedRelease } from '../../../../locks/release-results.ts';
import { preflightRelease } from '../release/preflight.ts';
import { noteOtherDatabases } from '../databases.ts';
import { serverTarget } from '../../target.ts';
import type { RedisBackend } from '../types.ts';
import { locate } from '../locate.ts';
import { redisSampler } from '../requests/request-sampler.ts';
import { findWaiters } from '../waiters/find-waiters.ts';
import { waitersLeftAsleep } from '../waiters/left-asleep.ts';
import { reachable, type WaiterContext } from '../waiters/sleepers.ts';
import type { Waiters } from '../../../../locks/model/holder.ts';

/**
 * Connects lazily.
 * @throws {UsageError} if the database or a TLS file is invalid
 */
export function openRedlockBackend(target: Target, options: BackendOptions): Promise<RedisBackend> {
  return Promise.resolve(new RedlockBackend(target, options));
}

/** Maximum number of locks looked up concurrently on the other servers. */
const atOnce = 64;

class RedlockBackend implements Backend {
  readonly kind = 'redlock';
  readonly columns = redlockColumns;
  readonly follow = { unsupported: 'change notifications are not supported on Redlock' };
  readonly cleaning: Cleaning = {
    can: false,
    reason: 'each Redlock server has its own expired entries',
    remedy: 'clean one server at a time: --target redis://HOST:PORT',
  };
  readonly display: string;
  readonly requestSampler: ReturnType<typeof redisSampler>;
  readonly #target: Target;
  readonly #options: BackendOptions;
  readonly #members: readonly RedlockMember[];
  readonly #conventions: RedisConventions;

  constructor(target: Target, options: BackendOptions) {
    this.display = displayTarget(target);
    this.#target = target;
    this.#options = options;
    this.#conventions = selectConventions(redisConventions, options);
    this.#members = target.endpoints.map((endpoint) => {
      const server: Target = serverTarget(target, endpoint);
      const connection = new RedisConnection(server, options);
      return { endpoint: connection.endpoint, connection, reader: new RecordReader(connection) };
    });
    const servers = this.#members.map(({ connection }) => connection);
    this.requestSampler = redisSampler(() => Promise.resolve(servers), this.#conventions);
  }

  async probe(signal: AbortSignal): Promise<ServerInfo> {
    const probes = await this.#each(({ connection }) => probeServer(connection, signal));
    const endpoints = this.#members.map(({ endpoint }) => endpoint);
    const joined = mergeServerInfo(this.display, endpoints, probes);
    if (joined !== undefined) return joined;
    throw probes[0] instanceof Error ? probes[0] : new Interrupted();
  }

  list(query: LockQuery, signal: AbortSignal): ReturnType<Backend['list']> {
    const tally: ListTally = { read: 0, others: 0, hidden: 0, holes: [] };
    return { locks: flatten(this.#pages(query, tally, signal)), tally };
  }

  /**
   * Scans the servers in turn, keeping lock keys in memory to list each once. A server that fails
   * the first request is skipped for the whole listing.
   */
  async *#pages(
    query: LockQuery,
    tally: ListTally,
    signal: AbortSignal,
  ): AsyncGenerator<readonly LockSnapshot[]> {
    const atFirst = await this.#contexts(signal);
    const failures: FencepostError[] = [];
    const listed = new Set<Text>();
    let found = false;
    for (const [index, member] of this.#members.entries()) {
      try {
        const answer = atFirst[index];
        if (answer instanceof FencepostError) throw answer;
        for await (const page of this.#walk(member, query, tally, signal)) {
          const refs = page
            .map(({ ref }) => this.#byKey(ref))
            .filter(({ key }) => !listed.has(key));
          for (const { key } of refs) listed.add(key);
          const combined = await this.#combined(refs, query, atFirst, signal);
          found ||= combined.length > 0;
          if (combined.length > 0) yield combined;
        }
      } catch (error) {
        const failure = tolerated(error);
        failures.push(failure);
        if (failures.length === this.#members.length) throw failure;
        tally.holes.push(`${member.endpoint}: ${failure.message}`);
      }
    }
    // No single server represents the listing.
    delete tally.server;
    if (!found)
      await noteOtherDatabases(
        this.#target,
        this.#members
          .filter((_, at) => !(atFirst[at] instanceof Error))
          .map(({ connection }) => connection),
        tally,
        signal,
      );
    // An empty result is unreliable if a majority could not be read.
    if (!found && failures.length >= majorityOf(this.#members.length)) {
      const whys = failures.map(({ message }) => message);
      throw majorityUnread(this.display, this.#members.length, whys);
    }
  }

  #walk(
    member: RedlockMember,
    query: LockQuery,
    tally: ListTally,
    signal: AbortSignal,
  ): AsyncGenerator<readonly LockSnapshot[]> {
    const { connection, reader } = member;
    const context = (): Promise<SnapshotContext> => contextOf(member, signal);
    const backendContext = { sender: connection, reader, conventions: this.#conventions, context };
    return listLocks(backendContext, query, tally, signal);
  }

  #byKey({ name, convention }: LockRef): LockRef & { readonly key: Text } {
    const derived =
      convention === undefined ? name : this.#conventions.byId(convention).keyOf?.(name);
    return { name, key: derived ?? name };
  }

  /** Reads these locks on all servers. */
  async #combined(
    refs: readonly LockRef[],
    query: LockQuery,
    atFirst: readonly (SnapshotContext | FencepostError)[],
    signal: AbortSignal,
  ): Promise<readonly LockSnapshot[]> {
    if (refs.length === 0) return [];
    const limit = pLimit(atOnce);
    const contexts = await this.#each((member, index) => {
      const answer = atFirst[index];
      return answer instanceof FencepostError ? Promise.reject(answer) : contextOf(member, signal);
    });
    const listing = { isLockName: this.#conventions.lockNames(query.lockPatterns) };
    const sources = this.#sources(contexts, { signal, listing });
    const found = await Promise.all(refs.map((ref) => limit(() => readCopies(sources, ref))));
    return found.flatMap((readings) => {
      const lock = combine(readings.map(({ view }) => view));
      return lock === undefined ? [] : [withUnproven(lock, answering(contexts))];
    });
  }

  #sources(
    contexts: readonly (SnapshotContext | FencepostError)[],
    how: Pick<InspectContext, 'signal' | 'listing'>,
  ): readonly Source[] {
    const conventions = this.#conventions;
    return this.#members.map(({ endpoint, connection: sender, reader }, index) => {
      const context = contexts[index] ?? new Interrupted();
      const failed = context instanceof FencepostError;
      return {
        endpoint,
        context: failed ? context : { sender, reader, conventions, context, ...how },
      };
    });
  }

  /** @throws {UsageError} `one-server-twice` */
  async #contexts(signal: AbortSignal): Promise<readonly (SnapshotContext | FencepostError)[]> {
    const contexts = await this.#each((member) => contextOf(member, signal));
    refuseTwice(this.display, answering(contexts));
    return contexts;
  }

  async locate(name: Text, signal: AbortSignal): Promise<string | undefined> {
    const shared = { target: this.#target, options: this.#options, conventions: this.#conventions };
    const hints = await this.#each(({ connection }) =>
      locate({ ...shared, connection }, name, signal),
    );
    return hints.find((hint) => typeof hint === 'string');
  }

  async inspect(ref: LockRef, signal: AbortSignal): Promise<LockDetail | undefined> {
    const contexts = await this.#contexts(signal);
    const readings = await readCopies(this.#sources(contexts, { signal }), ref);
    const views = readings.map(({ view }) => view);
    const lock = combine(views, ref.holder);
    if (lock === undefined) {
      const unread = views.filter((view) => view.kind === 'unread');
      if (unread.length < majorityOf(views.length)) return undefined;
      throw majorityUnread(
        this.display,
        views.length,
        unread.map(({ why }) => why),
      );
    }
    // The evidence must be about the selected owner.
    const endpoint = firstGrant(lock)[0]?.server.endpoint;
    const own = readings.filter(({ view }) => view.endpoint === endpoint);
    const [copy] = [...own, ...readings].flatMap((one) => one.copy ?? []);
    if (copy === undefined) return undefined;
    const { evidence, facts } = await toDetail(copy.context, copy.found, ref);
    const clocks = await this.#each(({ connection }) => clockOffset(connection, { signal }));
    return {
      ...withUnproven(lock, answering(contexts)),
      key: copy.found.record.key,
      evidence,
      copies: copiesOf(views, clocks),
      facts,
    };
  }

  history(ref: LockRef, signal: AbortSignal): LockHistory {
    const readSources = async (): Promise<readonly Source[]> =>
      this.#sources(await this.#contexts(signal), { signal });
    async function* records(): AsyncGenerator<FenceRecord> {
      yield* heldRecords((await readCopies(await readSources(), ref)).map(({ view }) => view));
    }
    const none: Known<string> = unknown(
      'Redis stores no history for this kind of lock: only the current holder is known',
    );
    return { records: records(), completeness: () => none };
  }

  /** Observes every server that has a copy. */
  async sample(
    ...[seen, forMs, signal, onProgress]: Parameters<Backend['sample']>
  ): Promise<RenewalSample> {
    const conventions = this.#conventions;
    const sampleOn = ({ connection, reader }: RedlockMember, lock: LockSnapshot) =>
      sampleLease({ connection, reader, conventions }, lock, { forMs, signal, onProgress });
    if (seen.identity !== undefined) {
      const { nodes, grants } = readRedlockIdentity(seen.identity.record);
      const samples = grants.flatMap((grant) => {
        const member = this.#memberAt(grant.endpoint);
        return member === undefined ? [] : [sampleOn(member, grantOn(seen, grant))];
      });
      const sample = await combineSamples(samples, nodes);
      if (sample !== undefined) return sample;
    }
    const [first] = this.#members;
    if (first === undefined) throw new Interrupted();
    return sampleOn(first, { ...seen, identity: undefined });
  }

  async findWaiters(
    locks: readonly LockSnapshot[],
    forMs: number,
    signal: AbortSignal,
  ): Promise<readonly Waiters[]> {
    return findWaiters(await this.#waiterContext(signal), locks, forMs);
  }

  async remainingBlocker(
    seen: LockSnapshot,
    signal: AbortSignal,
  ): Promise<Known<string | undefined>> {
    return waitersLeftAsleep(await this.#waiterContext(signal), seen);
  }

  /** A waiter asks every server, so one of them is enough. */
  async #waiterContext(signal: AbortSignal): Promise<WaiterContext> {
    const [sender] = await reachable(
      this.#members.map(({ connection }) => connection),
      signal,
    );
    return { sender, servers: [sender], conventions: this.#conventions, signal };
  }

  preview(...[seen, how]: Parameters<Backend['preview']>): ReleasePreview {
    return previewRedlock(this.#conventions, seen, how);
  }

  async release(...args: Parameters<Backend['release']>): Promise<ReleaseResult> {
    const [seen, how, signal] = args;
    const { possible } = this.preview(seen, how);
    if (!possible.can || seen.identity === undefined) {
      const { reason } = possible.can ? { reason: 'there is no record to release' } : possible;
      return refusedRelease(reason);
    }
    if (signal.aborted) throw new Interrupted();
    const { nodes, grants } = readRedlockIdentity(seen.identity.record);
    const outcomes = await Promise.all(
      this.#members.map(async (member): Promise<NodeOutcome> => {
        const { endpoint, connection } = member;
        const grant = grants.find((one) => one.endpoint === endpoint);
        try {
          const backendContext = { connection, conventions: this.#conventions };
          const result =
            grant && (await releaseLock(backendContext, grantOn(seen, grant), how, signal));
          if (result !== undefined && result.outcome !== 'changed-hands')
            return { endpoint, result };
          return untouched(
            endpoint,
            result,
            await hasOwner(member, this.#conventions, seen, signal),
          );
        } catch (error) {
          return unreached(endpoint, error);
        }
      }),
    );
    return joinReleaseOutcomes({ nodes, grants }, outcomes);
  }

  async preflight(...[seen, how, signal]: Parameters<Backend['preflight']>): Promise<Preflight> {
    if (seen.identity === undefined) return { result: 'ok' };
    const { nodes, grants } = readRedlockIdentity(seen.identity.record);
    const checks = grants.flatMap((grant) => {
      const connection = this.#memberAt(grant.endpoint)?.connection;
      if (connection === undefined) return [];
      const backendContext = { connection, conventions: this.#conventions };
      return [preflightRelease(backendContext, grantOn(seen, grant), how, signal)];
    });
    return joinPreflights(nodes, await Promise.all(checks));
  }

  get servers(): RedisBackend['servers'] {
    return { members: this.#members, encrypted: this.#target.tls !== undefined };
  }

  close(): Promise<void> {
    for (const { connection } of this.#members) connection.close();
    return Promise.resolve();
  }

  #memberAt(endpoint: string): RedlockMember | undefined {
    return this.#members.find((member) => member.endpoint === endpoint);
  }

  #each<T>(
    request: (member: RedlockMember, index: number) => Promise<T>,
  ): Promise<(T | FencepostError)[]> {
    return Promise.all(
      this.#members.map((member, index) => request(member, index).catch(tolerated)),
    );
  }
}
