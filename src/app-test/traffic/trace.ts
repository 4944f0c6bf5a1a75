/** The requests of one instance. All times are from `performance.now()`. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { WriteEffect } from '../../chaos/proxy/facts.ts';
import { createHash } from 'node:crypto';
import type { InstanceName, LockEffect, PausePoint } from '../../chaos/model/app-report.ts';
import type { WireReply, WireRequest } from '../../chaos/proxy/wire.ts';
import type { TableUse } from '../../chaos/services/services.ts';
import { commitIdOf, requestIdOf } from './commit-points.ts';

/** A request and its reply. */
export interface Exchange {
  /** The process that sent it. */
  readonly instance: InstanceName;
  /** On whose behalf: B, if it followed a second trigger to the process of A. */
  actor: InstanceName;
  readonly channel: string;
  readonly request: WireRequest;
  /** The channel and a digest of the text, such as `db:3fa2c1`. */
  readonly signature: string;
  /** Set if this is a copy for another server. The original represents the operation. */
  readonly original?: Exchange | undefined;
  readonly arrivedMs: number;
  /** Counted from 1 since the instance started or resumed. */
  readonly repetition: number;
  /** Counted from 1 while the instance holds the lock; otherwise 0. */
  occurrence: number;
  /** Counted from 1 since the start or the trigger. It is 0 for start-up and session setup. */
  ordinal: number;
  /** The service also sends it without a trigger, and its reply shows no work that a trigger made. */
  isBackground?: boolean;
  /** Set if the server executed it before a breakpoint held its commit. `sentMs` is then that of the commit. */
  executed?: { readonly fromMs: number; readonly toMs: number };
  /** The next statement of its connection asked how many rows it had changed. */
  isRowCountRead?: true;
  sentMs?: number | undefined;
  repliedMs?: number;
  reply?: WireReply | undefined;
  /** What the server showed that it did, where the reply leaves that open. */
  effect?: WriteEffect;
  /** It may as well have been sent for the other trigger to its process. */
  actorUncertain?: boolean;
  lockEffect?: LockEffect;
  /** It renewed the lock, or is a statement of a transaction that did. */
  renewing?: true;
  /** The records whose leases it extended. In a first run, those include keys that are not the lock. */
  renewedRecords?: readonly string[];
  /** Its instance had a place in the queue of the lock when it arrived. */
  queued?: boolean;
  /** After a pause, its instance sent another request before it had this reply. */
  overtaken?: boolean;
  /** A breakpoint, a suspension or a trap kept it from its server. */
  wasHeld?: true;
  /** It waited in the proxy behind another request, so it was sent before `arrivedMs`. */
  pipelined?: true;
  /** The record of a lock that it addressed while the other actor held it. */
  busyRecord?: string | undefined;
  /** Its server has the keys of the lock, even if the file calls it a dependency. */
  isAtLockServer?: true;
  /** Set if the lock is a row in the database that received this request. */
  tableUse?: TableUse;
  /** There, the writes of the transaction that this request committed, including itself. */
  committed?: readonly Exchange[];
}

/** What a service sends without a trigger: the replies that it then gets, by signature. */
export type BackgroundTraffic = ReadonlyMap<string, ReadonlySet<string>>;

export type SentRequest = Pick<Exchange, 'channel' | 'request' | 'signature'>;

/** Separates a tick or a task from the other requests of its process. */
export interface UnitBounds {
  /** Whether the request begins the unit. */
  opens(sent: SentRequest): boolean;
  /** Unlike `background`, `bookkeeping` is a step that the unit causes, such as its acknowledgement. */
  roleOf(sent: SentRequest): 'work' | 'bookkeeping' | 'background';
  /** By signature. The ordinals of the unit continue from them, also in a kept process. */
  readonly startupCounts: ReadonlyMap<string, number>;
  /** The requests that a kept process sends in place of others, each with the signature that it stands for. */
  readonly aliases?: ReadonlyMap<string, string> | undefined;
}

/** Further repetitions of a request are polling or retries, and do not show progress. */
const novelRepetitions = 2;

/** Identifies the connection of a database request. The requests to any other server share one key. */
export function connectionOf({ channel, request }: SentRequest): string {
  return `${channel} ${request.backendId ?? ''}`;
}

/** The distinct signatures of the requests that pass the test. */
export function signaturesOf(all: readonly Exchange[], test: (one: Exchange) => unknown): string[] {
  return [...new Set(all.filter(test).map(({ signature }) => signature))];
}

export function signatureFor(channel: string, { text }: WireRequest): string {
  return `${channel}:${createHash('sha256').update(text).digest('hex').slice(0, 6)}`;
}

/** How often each signature occurs. */
export function countsOf(exchanges: readonly Exchange[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { signature } of exchanges) count(counts, signature, 1);
  return counts;
}

/** The tables and the masked keys that a request names. */
export function namesOf({ access }: WireRequest): readonly string[] {
  return access === undefined ? [] : [...access.reads, ...access.writes.map(({ name }) => name)];
}

/** The tables and the masked keys that an exchange writes. */
export function namesWrittenBy({ request }: Exchange): readonly string[] {
  return request.access?.writes.map(({ name }) => name) ?? [];
}

/** Unlike a COMMIT or a locking read, it may change data itself. */
export function isDataWrite({ request }: Exchange): boolean {
  return request.effect === 'write' && request.transactional !== true;
}

export function isNovel({ repetition }: Exchange): boolean {
  return repetition <= novelRepetitions;
}

/** The longest silence from the first of these requests until `untilMs`. */
export function longestGapMs(exchanges: readonly Exchange[], untilMs: number): number {
  const timesMs = exchanges.map(({ arrivedMs }) => arrivedMs).filter((atMs) => atMs < untilMs);
  return timesMs.reduce((max, atMs, at) => Math.max(max, (timesMs[at + 1] ?? untilMs) - atMs), 0);
}

export function pointOf(exchange: Exchange): PausePoint {
  return numberedPoint(exchange, exchange.occurrence);
}

/** The request as a point that does not depend on a lock. */
export function anyPointOf(exchange: Exchange): PausePoint {
  return Object.assign(numberedPoint(exchange, exchange.ordinal), { anywhere: true } as const);
}

/** Names its server for a reader. The database that has the lock may also have the program's data. */
export function labelOf({ channel, tableUse, lockEffect }: Exchange): string {
  const isData = tableUse !== undefined && !tableUse.namesLease && !tableUse.callsLock;
  return isData && lockEffect === undefined ? 'database' : channel;
}

function numberedId(signature: string, occurrence: number): string {
  return occurrence === 1 ? signature : `${signature}.${occurrence}`;
}

/** The same place at another occurrence of its request. */
export function repetitionOf(point: PausePoint, occurrence: number): PausePoint {
  const id = numberedId(signatureOf(point), occurrence);
  return { ...point, id: point.isCommit === true ? commitIdOf(id) : id, occurrence };
}

function numberedPoint(exchange: Exchange, occurrence: number): PausePoint {
  const { channel, request, signature, lockEffect } = exchange;
  const label = labelOf(exchange);
  return {
    id: numberedId(signature, occurrence),
    channel,
    ...(label !== channel && { label }),
    request: request.text,
    occurrence,
    writes: request.effect === 'write',
    ...(request.sql?.control === undefined && {
      dataUse: isDataWrite(exchange) ? 'write' : 'read',
    }),
    lockEffect,
    ...(request.sql?.control === 'begin' && { begins: true }),
    ...(hasCommitPoint(exchange) && { commitsItself: true }),
  };
}

/** Whether it wrote outside a transaction, and its proxy can separate it from its commit. */
export function hasOwnCommit({ request, reply, effect }: Exchange): boolean {
  const isCommitted = reply?.committed?.includes(request) === true && reply.isError !== true;
  return request.ownCommit !== undefined && isCommitted && effect !== 'wrote-nothing';
}

/**
 * In MySQL, the statement that commits would reset ROW_COUNT(). And a change to the lock must not be
 * visible before the reply that it is attributed to.
 */
export function hasCommitPoint(exchange: Exchange): boolean {
  const { request, isRowCountRead, lockEffect } = exchange;
  const mayShowLockEarly = request.ownCommit === 'last' && lockEffect !== undefined;
  return hasOwnCommit(exchange) && isRowCountRead !== true && !mayShowLockEarly;
}

/** Whether the point is before this request, or before its commit. */
export function isRequestOf(point: PausePoint, exchange: Exchange): boolean {
  return (point.anywhere === true ? anyPointOf : pointOf)(exchange).id === requestIdOf(point);
}

export function isAtPoint(point: PausePoint, exchange: Exchange): boolean {
  const isDue = point.isCommit !== true || exchange.executed !== undefined;
  return isDue && isRequestOf(point, exchange);
}

export function signatureOf(point: PausePoint): string {
  return requestIdOf(point).replace(/\.\d+$/, '');
}

export class Trace {
  /** The service has not begun its unit of work yet. */
  startingUp = false;
  background: BackgroundTraffic = new Map();
  /** In order of arrival, without control requests. */
  readonly exchanges: Exchange[] = [];
  /** Forwarded and not yet answered. */
  readonly inFlight = new Set<Exchange>();
  /** The last time that a novel request arrived or was answered. */
  progressMs = performance.now();
  /** The same for any write, except the setup or reset of a session. */
  writeMs = performance.now();
  /** It subscribed before the first request of its work. */
  subscribesFirst = false;
  readonly #occurrences = new Map<string, number>();
  readonly #signatures = new Map<string, string>();
  readonly #ordinals = new Map<string, number>();
  readonly #repetitions = new Map<string, number>();
  readonly #finds = new Map<string, number>();
  /** The latest request of each database connection. */
  readonly #latest = new Map<string, Exchange>();
  /** Acquires since the last release. A timer that takes a key again whenever it has expired makes no progress. */
  #unreleased = 0;
  #bounds: UnitBounds | undefined;

  /** Its tick or task has not begun. */
  get isBeforeUnit(): boolean {
    return this.#bounds !== undefined && this.startingUp;
  }

  noteSubscription(): void {
    this.subscribesFirst ||= this.exchanges.every(({ ordinal }) => ordinal === 0);
  }

  /** The process starts up until the request that opens its unit. */
  bound(bounds: UnitBounds): void {
    this.#bounds = bounds;
    this.startingUp = true;
  }

  add(instance: InstanceName, channel: string, request: WireRequest, holdsLock: boolean): Exchange {
    const signature = getOrInsert(this.#signatures, `${channel} ${request.text}`, () => {
      const own = signatureFor(channel, request);
      return this.#bounds?.aliases?.get(own) ?? own;
    });
    const role = this.#roleOf({ channel, request, signature });
    const original =
      request.copyOf && this.exchanges.findLast((one) => one.request === request.copyOf);
    const isCounted = original === undefined && role === 'work';
    const isWork = isCounted && !this.startingUp && request.setup !== true;
    const exchange = {
      original,
      instance,
      actor: instance,
      channel,
      request,
      signature,
      arrivedMs: performance.now(),
      repetition: original?.repetition ?? count(this.#repetitions, signature, 1),
      occurrence: holdsLock && isCounted ? count(this.#occurrences, signature, 1) : 0,
      ordinal: isWork ? this.#nextOrdinal(signature) : 0,
      ...(role === 'background' && { isBackground: true }),
    };
    this.#noteRowCountRead(exchange);
    this.exchanges.push(exchange);
    if (this.background.size > 0) this.#noteBackground(exchange);
    this.#touch(exchange);
    return exchange;
  }

  #noteRowCountRead(read: Exchange): void {
    if (read.request.sql?.readsRowCount !== true) return;
    const previous = this.exchanges.findLast((one) => connectionOf(one) === connectionOf(read));
    if (previous !== undefined) previous.isRowCountRead = true;
  }

  #nextOrdinal(signature: string): number {
    return (this.#bounds?.startupCounts.get(signature) ?? 0) + count(this.#ordinals, signature, 1);
  }

  #roleOf(sent: SentRequest): ReturnType<UnitBounds['roleOf']> {
    if (this.#bounds === undefined) return 'work';
    this.startingUp &&= !this.#bounds.opens(sent);
    return this.startingUp ? 'bookkeeping' : this.#bounds.roleOf(sent);
  }

  /** Adds a request that is forwarded at once. @returns the function that takes its reply */
  record(
    instance: InstanceName,
    channel: string,
    request: WireRequest,
  ): (reply: WireReply | undefined) => Promise<undefined> {
    const exchange = this.add(instance, channel, request, false);
    exchange.sentMs = exchange.arrivedMs;
    this.inFlight.add(exchange);
    return (reply) => {
      this.complete(Object.assign(exchange, { reply, repliedMs: performance.now() }));
      return Promise.resolve(undefined);
    };
  }

  complete(exchange: Exchange): void {
    this.inFlight.delete(exchange);
    if (exchange.lockEffect === 'acquire') this.#unreleased += Number(!exchange.original);
    if (exchange.lockEffect === 'release') this.#unreleased = 0;
    if (exchange.isBackground === true && findsWork(exchange, this.background)) {
      exchange.isBackground = false;
      // The reply to a heartbeat may be a counter.
      if (count(this.#finds, exchange.signature, 1) <= novelRepetitions)
        this.progressMs = performance.now();
    }
    this.#touch(exchange);
    if (exchange.reply?.status === 'resend') this.#uncount(exchange);
  }

  /** BEGIN and COMMIT have the same signature in every transaction, so they follow their statements. */
  #noteBackground(exchange: Exchange): void {
    const { signature, request } = exchange;
    exchange.isBackground = this.background.has(signature);
    if (request.backendId === undefined) return;
    const previous = this.#latest.get(connectionOf(exchange));
    this.#latest.set(connectionOf(exchange), exchange);
    if (previous?.reply?.uncommitted !== true) return;
    const control =
      request.sql?.control !== undefined && previous.isBackground === true
        ? exchange
        : exchange.isBackground && previous.request.sql?.control === 'begin' && previous;
    if (control === false) return;
    control.isBackground = true;
    this.#uncount(control);
  }

  #uncount(exchange: Exchange): void {
    if (exchange.occurrence > 0) count(this.#occurrences, exchange.signature, -1);
    if (exchange.ordinal > 0) count(this.#ordinals, exchange.signature, -1);
    exchange.occurrence = exchange.ordinal = 0;
  }

  /** @param held the request at which the instance resumes */
  restartRepetitions(held: Exchange): void {
    this.#repetitions.clear();
    this.#unreleased = 0;
    this.#repetitions.set(held.signature, 1);
  }

  /** Whether the request was part of its work so far. */
  hasSent(signature: string): boolean {
    return (this.#ordinals.get(signature) ?? 0) > 0;
  }

  /** How often any of these requests was sent since the instance started or resumed. */
  repetitions(signatures: readonly string[]): number {
    return signatures.reduce((sum, signature) => sum + (this.#repetitions.get(signature) ?? 0), 0);
  }

  #touch(exchange: Exchange): void {
    const { lockEffect } = exchange;
    const changesLock =
      lockEffect === 'acquire' ? this.#unreleased <= novelRepetitions : lockEffect === 'release';
    const mayBeBackground =
      exchange.isBackground !== undefined && exchange.request.sql?.control === 'begin';
    if (!changesLock && (exchange.isBackground === true || mayBeBackground)) return;
    if (isNovel(exchange) || changesLock) this.progressMs = performance.now();
    const { effect, setup } = exchange.request;
    if (effect === 'write' && (changesLock || setup !== true)) this.writeMs = performance.now();
  }
}

/** Whether a request of the background traffic got a reply that it does not get without a trigger. */
export function findsWork({ signature, reply }: Exchange, background: BackgroundTraffic): boolean {
  const usual = background.get(signature);
  return (
    usual !== undefined &&
    reply !== undefined &&
    reply.status !== 'resend' &&
    !usual.has(reply.text)
  );
}

/** Whether a blocking read has received a task. */
export function takesTask(exchange: Exchange, background: BackgroundTraffic): boolean {
  return exchange.request.blocking === true && findsWork(exchange, background);
}

function count(counts: Map<string, number>, key: string, change: number): number {
  const value = (counts.get(key) ?? 0) + change;
  counts.set(key, value);
  return value;
}
