/** Records the requests of one instance on all its proxies, and holds them when a trial requires it. */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { lockChannel, type InstanceName } from '../../domain/run/app-report.ts';
import type {
  CompleteRequest,
  ReplyLoss,
  RequestGate,
  WireReply,
  WireRequest,
} from '../../proxy/wire.ts';
import { Inconclusive } from '../inconclusive.ts';
import type { LockTracker } from '../lock/tracker.ts';
import { deferred } from '../deferred.ts';
import { Partition } from './partition.ts';
import { pointOf, Trace, type Exchange } from './trace.ts';

export interface GateRules {
  /** The ID of the pause point at which to hold a request. */
  readonly holdAt?: string | undefined;
  /** Called when that request arrives. If it is set, all later requests are held too. */
  readonly onHold?: (() => void) | undefined;
  /** Exempts control requests from that, so that the instance can find a new primary and reconnect. */
  readonly reconnects?: boolean;
  /** Called when a request arrives, before it is held or forwarded. */
  readonly onRequest?: (exchange: Exchange) => void;
  /** Called when the server has answered or closed the connection. The reply waits for the result. */
  readonly onReply?: (exchange: Exchange) => Promise<ReplyLoss | undefined> | undefined;
  /** Holds all traffic, without recording it, until `activate` is called. */
  readonly standby?: boolean;
  /** Whether the request begins work beyond what a trial runs. It is never forwarded. */
  readonly exceedsBound: (exchange: Exchange) => boolean;
  /** Called at the first occurrence of each request under the lock. @returns a delay for it */
  readonly onPoint?: (() => number) | undefined;
  readonly onError: (error: unknown) => void;
}

/** The rules that a baseline or a trial chooses. */
export type TrialRules = Omit<GateRules, 'exceedsBound' | 'onError'>;

/** Bounds the memory of a trace. */
const maxRequests = 20_000;

export class InstanceGate {
  readonly trace = new Trace();
  readonly partition = new Partition();
  /** The first keepalive under the lock. It is not part of the trace. */
  keepalive: Exchange | undefined;
  /** The request at the pause point, once it has arrived. */
  held: Exchange | undefined;
  /** A request exceeded the bound. */
  parked = false;
  readonly #name: InstanceName;
  readonly #tracker: LockTracker;
  readonly #rules: GateRules;
  readonly #active = deferred<undefined>();
  readonly #released = deferred<undefined>();
  readonly #closed = deferred<undefined>();
  readonly #connections = new Set<Socket>();
  #armed = true;
  #open = true;

  constructor(name: InstanceName, tracker: LockTracker, rules: GateRules) {
    this.#name = name;
    this.#tracker = tracker;
    this.#rules = rules;
    if (rules.standby !== true) this.activate();
  }

  forChannel(channel: string): RequestGate {
    return {
      admit: async (request) => {
        await this.#active.promise;
        return request.effect === 'control'
          ? this.#admitControl(channel, request)
          : this.#admit(channel, request);
      },
      untilReachable: async () => {
        // The tracker is waiting for the replies to requests from before the partition.
        const draining = [...this.trace.inFlight].some(
          (one) => one.channel === channel && one.request.blocking !== true,
        );
        if (!draining) await this.partition.untilReachable(channel);
      },
      connected: (client) => this.#connections.add(client),
      undecodable: (reason) => {
        const message = `cannot decode what program instance ${this.#name} sends to the dependency "${channel}": ${reason}`;
        this.#rules.onError(
          new Inconclusive(
            'undecodable-traffic',
            message,
            'Check the dependency type, and connect to the proxy without TLS.',
          ),
        );
      },
    };
  }

  activate(): void {
    this.trace.progressMs = performance.now();
    this.#active.resolve(undefined);
  }

  /** Forwards the held requests, and holds no others. */
  release(): void {
    this.#armed = false;
    if (this.held !== undefined) this.trace.resume(this.held);
    this.#released.resolve(undefined);
  }

  /** Drops the held requests and all later ones. */
  close(): void {
    this.#open = false;
    this.partition.heal();
    this.#active.resolve(undefined);
    this.#released.resolve(undefined);
    this.#closed.resolve(undefined);
  }

  /** Whether the server answered the held request, or the client's retry on a new connection. */
  get delivered(): boolean {
    const { held, trace } = this;
    if (held === undefined) return false;
    const reconnectedByMs =
      this.#rules.reconnects === true && held.channel === lockChannel ? (held.sentMs ?? 0) : 0;
    // After a new grant, the same request is new work and not a retry.
    const retries = trace.exchanges
      .slice(trace.exchanges.indexOf(held))
      .filter(
        (one) =>
          one.signature === held.signature &&
          (one.occurrence === 0 || one.arrivedMs < reconnectedByMs),
      );
    return [held, ...retries].some(({ reply }) => reply !== undefined);
  }

  get openConnections(): number {
    return [...this.#connections].filter(({ destroyed }) => !destroyed).length;
  }

  get #frozen(): boolean {
    return this.held !== undefined && this.#rules.onHold !== undefined;
  }

  async #admitControl(channel: string, request: WireRequest): Promise<CompleteRequest | undefined> {
    if (this.#frozen && this.#rules.reconnects !== true) await this.#released.promise;
    await this.partition.holdRequest(channel);
    if (!this.#open) return undefined;
    const keepalive = this.#recordKeepalive(channel, request);
    return async (reply) => {
      if (reply?.session !== undefined)
        this.#tracker.sessions.push({ ...reply.session, owner: this.#name });
      return keepalive && this.#rules.onReply?.({ ...keepalive, reply });
    };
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

  async #admit(channel: string, request: WireRequest): Promise<CompleteRequest | undefined> {
    if (this.trace.exchanges.length >= maxRequests) {
      this.#rules.onError(
        new Inconclusive(
          'not-finished',
          `program instance ${this.#name} exceeded the limit of ${maxRequests} requests`,
          'Give the program less data in "setup".',
        ),
      );
      return undefined;
    }
    const exchange = this.trace.add(
      this.#name,
      channel,
      request,
      this.#tracker.heldBy(this.#name).length > 0,
    );
    await this.#hold(exchange);
    await this.partition.holdRequest(channel);
    return this.#open ? this.#forward(exchange) : undefined;
  }

  async #hold(exchange: Exchange): Promise<void> {
    const { holdAt, onHold, exceedsBound, onPoint } = this.#rules;
    if (exceedsBound(exchange)) {
      this.parked = true;
      exchange.occurrence = 0;
      return this.#closed.promise;
    }
    this.#rules.onRequest?.(exchange);
    if (this.#armed && pointOf(exchange).id === holdAt) {
      this.held = exchange;
      onHold?.();
    }
    if (this.held === exchange || this.#frozen) await this.#released.promise;
    if (exchange.occurrence === 1 && onPoint !== undefined) await sleep(onPoint());
  }

  async #forward(exchange: Exchange): Promise<CompleteRequest | undefined> {
    const admitted = deferred<boolean>();
    const replied = deferred<WireReply | undefined>();
    const send = async (): Promise<void> => {
      admitted.resolve(true);
      exchange.sentMs = performance.now();
      exchange.reply = await replied.promise;
    };
    this.trace.inFlight.add(exchange);
    const finished = (
      exchange.channel === lockChannel ? this.#tracker.observe(exchange, send) : send()
    )
      .catch(this.#rules.onError)
      .finally(() => {
        this.trace.complete(exchange);
        admitted.resolve(false);
      });
    if (!(await admitted.promise)) return undefined;
    return async (reply) => {
      replied.resolve(reply);
      await finished;
      return this.#rules.onReply?.(exchange);
    };
  }
}
