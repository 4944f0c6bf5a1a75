/**
 * Follows who holds the lock during one run. It reads the lock's records before it lets a
 * request through and again before the reply is delivered, for one request at a time. A request that
 * cannot affect the lock needs no read, unless the lock may have changed on its own.
 */
import pLimit from 'p-limit';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { LockObservation } from '../record/observation.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { LockStore } from '../../chaos/services/services.ts';
import {
  attribute,
  effectOn,
  type OwnedEntry,
  type OwnedSession,
  type RecordChange,
  operationOf,
  mayHaveLapsed,
  markRenewal,
  isQueued,
} from './attribution.ts';
import { foreignWrite } from './foreign-write.ts';
import { actorOf, expires, type InstanceGrant, type LockScope } from './grant.ts';
import { GrantIndex } from './grant-index.ts';
import { requireUnusedByOthers } from './other-clients.ts';
import { ReadPolicy } from './read-policy.ts';
import { withinTimeout } from './reply-timeout.ts';
import { CommitLog, lastStatementOf, leaseWriteOf, commitStepsOf, waitBriefly } from './commits.ts';
import { effectOf } from '../traffic/transactions.ts';

/** Records that are read although the request does not name them. */
const maxFollowedRecords = 32;

export class LockTracker {
  /** With times from `performance.now()`. */
  readonly observations: LockObservation[] = [];
  readonly sessions: OwnedSession[] = [];
  /** Runs while a reply of the lock service waits to be delivered. */
  beforeReply: (() => Promise<void>) | undefined;
  readonly #store: LockStore;
  readonly #scope: LockScope;
  readonly #live: boolean;
  readonly #grants: GrantIndex;
  readonly #policy: ReadPolicy;
  readonly #exclusive = pLimit(1);
  readonly #reading = pLimit(8);
  readonly #records = new Map<string, { entries: readonly OwnedEntry[]; readMs: number }>();
  /** The request that created an entry, by owner and record. */
  readonly #creators = new Map<string, Exchange>();
  readonly #blocking = new Set<Exchange>();
  readonly #busyRequests: Exchange[] = [];
  readonly #commits: CommitLog | undefined;
  /** The records of the lock in which an instance has an entry. */
  readonly #followed = new Set<string>();
  /** The followed records that have had a waiter. */
  readonly #queues = new Set<string>();
  /** The stopped instances whose locks have no expiry. */
  readonly #abandoned = new Set<InstanceName>();

  constructor(store: LockStore, scope: LockScope, live: boolean) {
    this.#store = store;
    this.#scope = scope;
    this.#live = live;
    this.#grants = new GrantIndex(scope);
    this.#policy = new ReadPolicy(scope, live, this.#grants);
    this.#commits = store.tables && new CommitLog(store.tables);
  }

  get grants(): readonly InstanceGrant[] {
    return this.#grants.all;
  }

  /** Changes whenever `grants` may rank differently. */
  get revision(): number {
    return this.#grants.revision;
  }

  grantsOf(owner: InstanceName): readonly InstanceGrant[] {
    return this.grants.filter(
      (grant) => grant.owner === owner && this.#scope.isLock(grant.record, expires(grant)),
    );
  }

  heldBy(owner: InstanceName): readonly InstanceGrant[] {
    return this.#grants.heldBy(owner);
  }

  /** The open grants of A, and then those of B. */
  get held(): readonly InstanceGrant[] {
    return [...this.heldBy('A'), ...this.heldBy('B')];
  }

  /** The records that `owner` holds. */
  recordsOf(owner: InstanceName): readonly string[] {
    return this.heldBy(owner).map(({ record }) => record);
  }

  /** The grants to an actor, who may share a process with the other. */
  grantsToActor(actor: InstanceName): readonly InstanceGrant[] {
    return [...this.grantsOf('A'), ...this.grantsOf('B')].filter((one) => actorOf(one) === actor);
  }

  /** The entries of `owner` as holder or waiter, at the last read. */
  entriesOf(owner: InstanceName, record?: string): readonly OwnedEntry[] {
    const records =
      record === undefined ? [...this.#records.values()] : [this.#records.get(record)];
    return records.flatMap((one) => one?.entries ?? []).filter((entry) => entry.owner === owner);
  }

  /** The records of the lock in which `owner` has a waiting entry. */
  queuesOf(owner: InstanceName): readonly string[] {
    return [...this.#queues].filter((record) => this.entriesOf(owner, record).some(isQueued));
  }

  /** The holders and waiters of `record` in order, at the last read. */
  entriesIn(record: string): readonly OwnedEntry[] {
    return this.#records.get(record)?.entries ?? [];
  }

  /**
   * Calls `send` once the request may be forwarded. `send` resolves when `exchange.reply` is set.
   * @throws {GuardRefused} without calling `send`, if another client holds the lock
   */
  async observe(exchange: Exchange, send: () => Promise<void>): Promise<void> {
    if (this.#commits !== undefined) return this.#observeStatement(this.#commits, exchange, send);
    const { records = [], blocking } = exchange.request;
    if (blocking !== true)
      return this.#exclusive(() => this.#observeAlone(exchange, send)).then(this.beforeReply);
    const named = records.filter((record) => this.#scope.includes(record));
    await this.#exclusive(() => this.#readBefore(named));
    this.#markBusy(exchange, (record) => named.includes(record));
    this.#blocking.add(exchange);
    await send();
    await this.#exclusive(() => {
      // A queue may put an abandoned task back and hand it out again between two reads.
      for (const owner of effectOf(exchange) === 'wrote' ? this.#abandoned : [])
        for (const { record } of owner === exchange.instance ? [] : [...this.heldBy(owner)])
          if (named.includes(record))
            this.#apply({ record, after: [], cause: exchange }, performance.now());
      return this.#read(named);
    });
    this.#blocking.delete(exchange);
    await this.beforeReply?.();
  }

  /** Marks the grants under which a completed request changed data. */
  noteWork(exchange: Exchange): void {
    this.#grants.noteWork(exchange);
  }

  /** Delays all reads and lock requests during `work`, when the servers may be unavailable. */
  suspend<T>(work: () => Promise<T>): Promise<T> {
    return this.#exclusive(() => {
      this.#policy.invalidate();
      return work();
    });
  }

  async refresh(): Promise<void> {
    await this.#exclusive(() => this.#read([]));
  }

  /**
   * Ends the leases of an instance on the server. On a live server, an entry must be verified.
   * @returns whether there was one to end
   */
  endLeases(
    owner: InstanceName,
    selects: (entry: OwnedEntry, record: string) => boolean,
  ): Promise<boolean> {
    return this.#exclusive(async () => {
      let ended = false;
      for (const record of await this.#read([])) {
        const entries = this.entriesOf(owner, record).filter((entry) => selects(entry, record));
        if (!entries.some(({ verified }) => verified === true || !this.#live)) continue;
        const sessions = this.sessions
          .filter(({ id }) => entries.some(({ sessionId }) => sessionId === id))
          .map((session) => ({ timeoutMs: 0, ...session }));
        this.#policy.invalidate();
        await this.#store.end(record, entries, sessions);
        ended = true;
      }
      return ended;
    });
  }

  /** Lets the other instance reclaim the locks of `owner` that have no expiry. @returns whether there is one */
  abandon(owner: InstanceName): boolean {
    if (this.#withoutExpiry(owner) === undefined) return false;
    this.#abandoned.add(owner);
    return true;
  }

  isAbandonedBy(owner: InstanceName): boolean {
    return this.#abandoned.has(owner);
  }

  /** Records it if a recognized lock of `owner` has no expiry. @returns whether there is one */
  checkExpiry(owner: InstanceName, situation: string): boolean {
    const grant = this.#withoutExpiry(owner);
    if (grant === undefined || this.#scope.guessed === true) return false;
    const lock = this.#store.nameOf(grant.record);
    this.observations.push({ kind: 'no-expiry', instance: owner, lock, situation });
    return true;
  }

  #withoutExpiry(owner: InstanceName): InstanceGrant | undefined {
    return this.heldBy(owner).find(({ record }) =>
      this.entriesOf(owner, record).some(({ expiry }) => expiry === 'never'),
    );
  }

  async #observeAlone(exchange: Exchange, send: () => Promise<void>): Promise<void> {
    const policy = this.#policy;
    const { named, mayAffectLock, searches } = policy.plan(exchange, (one) =>
      this.#records.has(one),
    );
    if (!mayAffectLock) {
      if (policy.isStale) await this.#readBefore([]);
      await withinTimeout(send(), exchange);
      if (policy.isStale) await this.#read([]);
      return;
    }
    const read = await this.#readBefore(named, exchange.request.effect === 'write');
    this.#markBusy(exchange, (record) => named.includes(record));
    const existing = new Set(searches ? await this.#listRecords() : []);
    await withinTimeout(send(), exchange);
    const created = searches ? (await this.#listRecords()).filter((one) => !existing.has(one)) : [];
    const cause = exchange.request.effect === 'write' ? exchange : undefined;
    await this.#read([...read, ...created], cause);
  }

  async #listRecords(): Promise<readonly string[]> {
    return (await this.#store.find('*')).filter((record) => this.#scope.includes(record));
  }

  /** A statement may wait for another transaction, so it delays other requests only briefly. */
  async #observeStatement(
    log: CommitLog,
    exchange: Exchange,
    send: () => Promise<void>,
  ): Promise<void> {
    const follow = (): Promise<void> => {
      const replied = log.follow(exchange, send());
      // A statement does not name its row, so it may be for the holder's own lock.
      const isFree = this.heldBy(exchange.instance).every((one) => actorOf(one) !== exchange.actor);
      const { namesLease = false, callsLock = false } = exchange.tableUse ?? {};
      this.#markBusy(exchange, () => isFree && (namesLease || callsLock));
      return replied;
    };
    this.#addConnection(exchange);
    if (exchange.request.effect !== 'write') return follow();
    const { replied } = await this.#exclusive(async () => {
      await this.#readBefore([]);
      const sent = { replied: follow() };
      await waitBriefly(sent.replied);
      return sent;
    });
    await replied;
    if (log.mayHaveChanged(exchange)) await this.refresh();
  }

  #addConnection({ request: { backendId }, instance }: Exchange): void {
    if (backendId === undefined || this.sessions.some(({ id }) => id === BigInt(backendId))) return;
    this.sessions.push({ id: BigInt(backendId), owner: instance });
  }

  #markBusy(exchange: Exchange, addresses: (record: string) => boolean): void {
    const { held } = this;
    const own = held.filter((one) => actorOf(one) === exchange.actor).map(({ record }) => record);
    exchange.busyRecord = held.find(
      ({ record }) => addresses(record) && !own.includes(record),
    )?.record;
    if (exchange.busyRecord !== undefined) this.#busyRequests.push(exchange);
  }

  async #readBefore(named: readonly string[], writes = false): Promise<readonly string[]> {
    const records = await this.#read(named);
    for (const record of this.#live ? records : []) {
      const isWritten = writes && named.includes(record);
      const use = { record, isWritten, entries: this.entriesIn(record), grants: this.grants };
      await requireUnusedByOthers(this.#store, this.#scope, use);
    }
    return records;
  }

  /** @returns the records that were read */
  async #read(named: readonly string[], cause?: Exchange): Promise<readonly string[]> {
    if (this.#commits !== undefined) return this.#readRows(this.#commits);
    const followed: string[] = [];
    for (const record of this.#followed) if (followed.push(record) === maxFollowedRecords) break;
    const records = [...new Set([...named, ...this.#scope.records, ...followed])];
    const readMs = performance.now();
    const reads = await this.#reading.map(records, (record) => this.#store.read(record));
    for (const [at, record] of records.entries())
      this.#apply({ record, after: reads[at] ?? [], cause }, readMs);
    this.#policy.noteRead(reads.flat(), readMs);
    return records;
  }

  async #readRows(log: CommitLog): Promise<readonly string[]> {
    const readMs = performance.now();
    const { rows, commits, statements } = await log.read();
    const records = [...new Set([...this.#records.keys(), ...rows.keys()])].filter((record) =>
      this.#scope.includes(record),
    );
    for (const record of records) {
      const before = this.entriesIn(record);
      const after = rows.get(record) ?? [];
      for (const step of commitStepsOf({ before, after }, commits, statements))
        this.#apply({ record, ...step }, readMs);
    }
    return records;
  }

  #apply(
    { record, after, cause }: Pick<RecordChange, 'record' | 'after' | 'cause'>,
    readMs: number,
  ): void {
    const last = this.#records.get(record) ?? { entries: [], readMs };
    const elapsedMs = performance.now() - last.readMs;
    const change = { record, before: last.entries, after, elapsedMs, cause };
    if (mayHaveLapsed(change)) change.cause = undefined;
    const creator =
      cause ?? [...this.#blocking].find(({ request }) => request.records?.includes(record));
    const entries = attribute({ ...change, cause: creator }, this.sessions);
    if (entries.length === 0) this.#records.delete(record);
    else this.#records.set(record, { entries, readMs });
    const isFollowed = entries.some(
      ({ owner, expiry }) => owner !== undefined && this.#scope.isLock(record, expiry !== 'never'),
    );
    if (isFollowed) this.#followed.add(record);
    else this.#followed.delete(record);
    if (isFollowed && entries.some(isQueued)) this.#queues.add(record);
    for (const owner of ['A', 'B'] as const) {
      const isNew = !last.entries.some((entry) => entry.owner === owner);
      if (isNew && creator?.instance === owner) this.#creators.set(owner + record, creator);
      this.#updateGrant(owner, change);
      this.#noteForeignWrite(owner, change);
    }
  }

  #updateGrant(owner: InstanceName, change: RecordChange): void {
    const { record } = change;
    const own = operationOf(owner, change.cause);
    const entry = this.entriesOf(owner, record).find(({ waiting }) => !waiting);
    const grant = this.#grants.open(owner, record);
    if (grant === undefined) {
      if (entry !== undefined) this.#beginGrant(owner, record, entry);
    } else if (entry === undefined) {
      this.#grants.end(grant);
      grant.releasedBy = leaseWriteOf(own) ?? lastStatementOf(own);
      if (own !== undefined) own.lockEffect = 'release';
      else if (effectOn(owner, change) === 'release') grant.taken = true;
    } else {
      grant.leaseMs ??= this.leaseMs(entry);
      grant.renewedMs = Math.max(grant.renewedMs ?? 0, entry.ttlMs ?? 0);
      this.#grants.classify(grant);
      if (own !== undefined) markRenewal(own, record, effectOn(owner, change));
    }
  }

  #beginGrant(owner: InstanceName, record: string, entry: OwnedEntry): void {
    const acquiredBy = operationOf(owner, this.#creators.get(owner + record));
    if (acquiredBy !== undefined) acquiredBy.lockEffect = 'acquire';
    this.#grants.begin({
      record,
      owner,
      entry,
      guardsWork: false,
      // Every COMMIT looks the same, so the statement that began the attempt identifies it.
      acquiredBy:
        acquiredBy?.committed?.find(({ tableUse }) => tableUse?.namesLease) ??
        lastStatementOf(acquiredBy),
      fromMs: performance.now(),
      leaseMs: this.leaseMs(entry),
    });
  }

  /** The longest time until an entry that is not renewed expires. */
  leaseMs({ sessionId, ttlMs }: OwnedEntry): number | undefined {
    return this.sessions.find(({ id }) => id === sessionId)?.timeoutMs ?? ttlMs;
  }

  #noteForeignWrite(owner: InstanceName, change: RecordChange): void {
    const { cause, record } = change;
    if (cause === undefined || cause.instance === owner || this.#scope.guessed === true) return;
    const effect = effectOn(owner, change);
    if (effect === undefined) return;
    const hasEntry = this.entriesOf(cause.instance, record).length > 0;
    const request = leaseWriteOf(cause) ?? cause;
    const lock = this.#store.nameOf(record);
    const grants = this.grants.filter((one) => one.record === record);
    const attempts = this.#busyRequests.filter(({ busyRecord }) => busyRecord === record);
    const write = { request, owner, lock, effect, hasEntry, grants, attempts };
    this.observations.push({ ...foreignWrite(write), isAbandoned: this.#abandoned.has(owner) });
  }
}
