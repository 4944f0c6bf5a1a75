/**
 * Records the requests of one process on all its proxies, and holds them when a trial requires it.
 * It asks the engine nothing. It emits events, and the engine sends it rules and commands.
 */
import { EventEmitter } from 'node:events';
import { Deferrals } from './deferrals.ts';
import { executeEarly, holdsCommit } from './early-execution.ts';
import { OpenSubscriptions } from './open-subscriptions.ts';
import { ParkedRequests } from './parked-requests.ts';
import { ReplyBatches } from './reply-batches.ts';
import type { Socket } from 'node:net';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import { maxMessageBytes } from '../../chaos/proxy/size-limits.ts';
import type {
  Arrival,
  CompleteRequest,
  ReplyLoss,
  RequestValve,
  WireReply,
  WireRequest,
} from '../../chaos/proxy/wire.ts';
import { deferred } from '../../base/domain/deferred.ts';
import type { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { isHeartbeat, mayRenew, type LeaseRules } from './heartbeats.ts';
import { Partition } from './partition.ts';
import { isAtPoint, isRequestOf, Trace, type Exchange } from '../traffic/trace.ts';
import type { LockTracker } from '../lock/tracker.ts';
import type { Breakpoint, Suspension } from '../record/action.ts';
import { isReplyAt, wasDelivered, type HeldMessage } from './held-message.ts';
import type { RequestTrap } from './request-trap.ts';
import { exceededLimit, undecodableTraffic } from './traffic-problems.ts';
import type { Stage, ValveEvents } from './valve-events.ts';

/** Bounds the memory of a trace. */
const maxRequests = 20_000;

export class InstanceValve extends EventEmitter<ValveEvents> {
  readonly trace = new Trace();
  /** The control requests of the lock client: leases, keepalives and subscriptions. */
  readonly controls = new Trace();
  readonly parkedRequests = new ParkedRequests(this.trace);
  readonly deferrals = new Deferrals();
  readonly partition = new Partition();
  /** The signatures of the writes that may keep a lease which fencepost does not follow. */
  readonly #heartbeats = new Set<string>();
  /** On whose behalf the process works. It differs from its name for a second trigger. */
  actor: InstanceName;
  breakpoint: Breakpoint | undefined;
  trap: RequestTrap | undefined;
  /** The latest one. */
  hold: HeldMessage | undefined;
  /** The first keepalive under the lock. It is not part of the trace. */
  keepalive: Exchange | undefined;
  /** The latest request that was parked. */
  parked: Exchange | undefined;
  /** When it last sent any request, or received a reply. */
  activeMs = 0;
  readonly subscriptions = new OpenSubscriptions();
  /** When it last subscribed to notifications. */
  subscribedMs = 0;
  /** While it is set, it receives the requests in place of `trace`, and they are no points. */
  aside: Trace | undefined;
  /** Until it resolves, the process receives nothing from the lock service. */
  withheld: Promise<unknown> | undefined;
  readonly #name: InstanceName;
  readonly #tracker: LockTracker;
  readonly #rules: LeaseRules;
  readonly #closed = deferred<undefined>();
  readonly #delays = new Map<Exchange, Promise<unknown>>();
  readonly #suspended: (() => void)[] = [];
  #suspension: Suspension | undefined;
  #endHold: ((loss?: ReplyLoss) => void) | undefined;
  #failing: WireRequest | undefined;
  #open = true;
  /** Set once the process works for a second trigger. */
  #batches: ReplyBatches | undefined;
  /** The connection of the held request, and what it had received when a second trigger was sent. */
  #heldConnection: Socket | undefined;
  #heldBytes = Infinity;

  constructor(name: InstanceName, tracker: LockTracker, rules: LeaseRules) {
    super();
    this.#name = name;
    this.actor = name;
    this.#tracker = tracker;
    this.#rules = rules;
    this.on('changed', this.deferrals.review);
  }

  forChannel(channel: string): RequestValve {
    return {
      admit: (request, arrival = {}) => {
        this.#noteActivity();
        if (request.effect === 'control') return this.#admitControl(channel, request);
        // A blocking read may outlast the aside, and receive a task of the work.
        return this.aside === undefined || request.blocking === true
          ? this.#admit(channel, request, arrival)
          : Promise.resolve(this.aside.record(this.#name, channel, request));
      },
      queueBehind: (request) => this.parkedRequests.queueBehind(request),
      fails: (request) => request === this.#failing || this.trap?.fails(request) === true,
      untilReachable: async () => {
        // The tracker is waiting for the replies to requests from before the partition.
        const draining = [...this.trace.inFlight].some(
          (one) => one.channel === channel && one.request.blocking !== true,
        );
        if (draining) return;
        if (channel === lockChannel) await this.withheld;
        await this.partition.untilReachable(channel);
      },
      unsubscribing: (client) => {
        this.subscriptions.remove(client);
      },
      subscribing: async (client) => {
        this.trace.noteSubscription();
        if (channel === this.#rules.channel) this.subscriptions.add(client, this.#closed.promise);
        const request = { text: 'SUBSCRIBE', effect: 'control', opens: 'subscription' } as const;
        await this.#noteControl(channel, request);
        this.subscribedMs = performance.now();
        this.emit('changed');
        return this.trap?.complete(request, undefined);
      },
      undecodable: (reason) => {
        this.emit('failed', undecodableTraffic(this.#name, channel, reason));
      },
      oversized: (what) => {
        this.#exceed(`${maxMessageBytes / 2 ** 20} MiB for one ${what} ("${channel}")`);
      },
    };
  }

  get isHolding(): boolean {
    return this.#endHold !== undefined;
  }

  get isSuspending(): boolean {
    return this.#suspension !== undefined;
  }

  get hasSuspendedRequests(): boolean {
    return this.#suspended.length > 0;
  }

  /** Whether a blocking read from before the hold may yet take a task, and will soon time out. */
  get awaitsTimeout(): boolean {
    const { inFlight, background } = this.trace;
    return [...inFlight].some(
      ({ request, signature }) => request.blocking === true && background.get(signature)?.size,
    );
  }

  /** Whether a later request must wait for the held one, on the same connection. */
  get isQueuedBehindHold(): boolean {
    return this.isHolding && (this.#heldConnection?.bytesRead ?? 0) > this.#heldBytes;
  }

  /** Whether the breakpoint is at this request, its commit or its reply. */
  willHold(exchange: Exchange): boolean {
    return this.breakpoint !== undefined && isRequestOf(this.breakpoint.point, exchange);
  }

  /** From now on, the process works for a second trigger. */
  actAs(actor: InstanceName): void {
    this.actor = actor;
    this.#batches ??= new ReplyBatches();
    this.#heldBytes = this.#heldConnection?.bytesRead ?? Infinity;
    this.suspend(undefined);
  }

  /** Keeps a request at its current stage. Call it from a listener. */
  delay(exchange: Exchange, until: Promise<unknown>): void {
    this.#delays.set(exchange, Promise.all([this.#delays.get(exchange), until]));
  }

  /** Never forwards the request that has just arrived. It is then no point. */
  park(exchange: Exchange): void {
    this.parked = exchange;
    exchange.occurrence = exchange.ordinal = 0;
  }

  suspend(what: Suspension | undefined): void {
    this.#suspension = what;
    if (what === undefined) for (const resume of this.#suspended.splice(0)) resume();
  }

  /** Ends the hold and the suspension. @param outcome for the held request or reply */
  proceed(outcome?: 'fail' | ReplyLoss): void {
    const { hold } = this;
    if (hold !== undefined && this.isHolding) {
      hold.toMs = performance.now();
      if (outcome === 'fail') this.#failing = hold.exchange.request;
      if (hold.point.anywhere !== true) this.trace.restartRepetitions(hold.exchange);
    }
    if (this.isHolding || this.hasSuspendedRequests)
      this.activeMs = this.trace.progressMs = performance.now();
    this.#endHold?.(outcome === 'fail' ? undefined : outcome);
    this.#endHold = undefined;
    this.suspend(undefined);
    this.deferrals.review();
  }

  /** Drops the held requests and all later ones. */
  close(): void {
    this.#open = false;
    this.breakpoint = undefined;
    this.partition.heal();
    this.trap?.release();
    this.proceed();
    this.#closed.resolve(undefined);
  }

  get delivered(): boolean {
    return this.hold !== undefined && wasDelivered(this.hold, this.trace);
  }

  /** Ends the run with a problem that no proxy has seen. */
  abort(error: Inconclusive): void {
    if (this.#open) this.emit('failed', error);
  }

  /** @returns undefined unless a listener has delayed the request */
  #announce(stage: Stage, exchange: Exchange): Promise<unknown> | undefined {
    this.emit(stage, exchange);
    this.emit('changed');
    const delay = this.#delays.get(exchange);
    this.#delays.delete(exchange);
    return delay;
  }

  #noteActivity(): void {
    this.activeMs = performance.now();
    this.emit('changed');
  }

  async #admitControl(channel: string, request: WireRequest): Promise<CompleteRequest | undefined> {
    if (this.#suspension === 'all') await this.#untilResumed();
    await this.#noteControl(channel, request);
    await this.partition.holdRequest(channel);
    if (!this.#open) return undefined;
    const keepalive = this.#recordKeepalive(channel, request);
    return async (reply) => {
      if (reply?.session !== undefined)
        this.#tracker.sessions.push({ ...reply.session, owner: this.#name });
      const loss = this.trap?.complete(request, reply);
      return loss ?? (keepalive && this.#breakAt('reply', { ...keepalive, reply }));
    };
  }

  /** @returns a promise if the trap delays it */
  #noteControl(channel: string, request: WireRequest): Promise<undefined> | undefined {
    if (channel !== this.#rules.channel || !(request.opens ?? request.keepalive)) return undefined;
    if (this.controls.exchanges.length >= maxRequests) return undefined;
    // A worker's own subscriptions are no requests of its lock client.
    if (request.opens === 'subscription' && this.trace.isBeforeUnit) return undefined;
    const exchange = this.controls.add(this.#name, channel, request, false);
    this.emit('changed');
    return this.trap?.admit(exchange);
  }

  #recordKeepalive(channel: string, request: WireRequest): Exchange | undefined {
    if (request.keepalive !== true || this.keepalive !== undefined) return undefined;
    if (this.#tracker.heldBy(this.#name).length === 0) return undefined;
    this.keepalive = {
      ...new Trace().add(this.#name, channel, request, true),
      lockEffect: 'renew',
    };
    return this.keepalive;
  }

  async #admit(
    channel: string,
    request: WireRequest,
    { connection, isPipelined, execute }: Arrival,
  ): Promise<CompleteRequest | undefined> {
    if (this.trace.exchanges.length >= maxRequests) {
      this.#exceed(`${maxRequests} requests`);
      return undefined;
    }
    const exchange = this.#record(channel, request, isPipelined);
    const arriving = this.#announce('arrived', exchange);
    if (this.parked === exchange) return this.#keepParked(exchange, connection);
    if (arriving !== undefined) await arriving;
    if (this.#isSuspended(exchange)) exchange.wasHeld = true;
    while (this.#isSuspended(exchange)) await this.#untilResumed();
    const admitting = this.#announce('admitted', exchange);
    if (admitting !== undefined) await admitting;
    if (execute && holdsCommit(this.breakpoint, exchange)) {
      await this.#announce('sending', exchange);
      await executeEarly(exchange, this.trace, execute, () => this.emit('changed'));
    }
    return this.#holdAndForward(exchange, connection);
  }

  async #holdAndForward(
    exchange: Exchange,
    connection?: Socket,
  ): Promise<CompleteRequest | undefined> {
    const hold = this.#breakAt('request', exchange);
    if (hold !== undefined) this.#watchHeld(connection);
    const delay = hold ?? this.trap?.admit(exchange);
    if (delay !== undefined) exchange.wasHeld = true;
    await delay;
    await this.partition.holdRequest(exchange.channel);
    return this.#open ? this.#forward(exchange, connection) : undefined;
  }

  #record(channel: string, request: WireRequest, isPipelined = false): Exchange {
    const holdsLock = this.#tracker.heldBy(this.#name).length > 0;
    const exchange = this.trace.add(this.#name, channel, request, holdsLock);
    exchange.actor = this.actor;
    if (isPipelined) exchange.pipelined = true;
    if (channel === this.#rules.channel && !this.#rules.tables) exchange.isAtLockServer = true;
    if (this.#tracker.queuesOf(this.#name).length > 0) exchange.queued = true;
    if (isHeartbeat(exchange, this.trace)) this.#heartbeats.add(exchange.signature);
    return exchange;
  }

  async #keepParked(exchange: Exchange, connection?: Socket): Promise<undefined> {
    if (connection === undefined) await this.#closed.promise;
    else this.parkedRequests.add(exchange);
  }

  #exceed(limit: string): void {
    this.emit('failed', exceededLimit(this.#name, limit));
  }

  #watchHeld(connection: Socket | undefined): void {
    const { hold } = this;
    this.#heldConnection = connection;
    const onClosed = (): unknown => hold && (hold.closedMs ??= performance.now());
    connection?.once('end', onClosed).once('close', onClosed);
    // The connection of a reused process outlives its valve.
    void this.#closed.promise.then(() => connection?.off('end', onClosed).off('close', onClosed));
  }

  #isSuspended(exchange: Exchange): boolean {
    // A held worker must not take the task of the other instance.
    const asksForTask = exchange.isBackground === true && exchange.request.blocking === true;
    if (asksForTask && this.isHolding && this.actor === this.#name) return true;
    if (this.#suspension !== 'work') return this.#suspension !== undefined;
    if (this.#heartbeats.has(exchange.signature)) return false;
    return (
      (exchange.original ?? exchange).ordinal > 0 && !mayRenew(exchange, this.#rules, this.#tracker)
    );
  }

  #untilResumed(): Promise<void> {
    return new Promise((resolve) => this.#suspended.push(resolve));
  }

  #breakAt(at: Breakpoint['at'], exchange: Exchange): Promise<ReplyLoss | undefined> | undefined {
    const { breakpoint } = this;
    const isAt = at === 'request' ? isAtPoint : isReplyAt;
    if (breakpoint?.at !== at || !isAt(breakpoint.point, exchange)) return undefined;
    this.breakpoint = undefined;
    this.hold = { ...breakpoint, exchange, fromMs: performance.now() };
    this.#suspension = breakpoint.suspends;
    this.emit('changed');
    return new Promise((resolve) => (this.#endHold = resolve));
  }

  async #forward(exchange: Exchange, connection?: Socket): Promise<CompleteRequest | undefined> {
    const admitted = deferred<boolean>();
    const replied = deferred<WireReply | undefined>();
    const send = async (): Promise<void> => {
      const sending = exchange.executed ? undefined : this.#announce('sending', exchange);
      if (sending !== undefined) await sending;
      admitted.resolve(true);
      exchange.sentMs = performance.now();
      this.emit('changed');
      exchange.reply = await replied.promise;
      exchange.repliedMs = performance.now();
      const replying = this.#announce('replied', exchange);
      if (replying !== undefined) await replying;
    };
    this.trace.inFlight.add(exchange);
    if (connection && exchange.request.blocking !== true) this.#batches?.noteRequest(connection);
    const finished = (
      exchange.channel === this.#rules.channel ? this.#tracker.observe(exchange, send) : send()
    )
      .catch((error: unknown) => this.emit('failed', error))
      .finally(() => {
        this.trace.complete(exchange);
        this.#noteActivity();
        this.#tracker.noteWork(exchange);
        admitted.resolve(false);
      });
    if (!(await admitted.promise)) return undefined;
    return async (reply) => {
      replied.resolve(reply);
      await finished;
      if (connection) this.#batches?.noteReply(connection);
      const hold = this.#breakAt('reply', exchange);
      if (hold === undefined) return this.trap?.complete(exchange.request, reply);
      this.#heldConnection = connection;
      this.#heldBytes = connection?.bytesRead ?? Infinity;
      return hold;
    };
  }
}
