/** Connects the proxies of a process to the valve of its current run. Between runs, its requests wait. */
import type { Socket } from 'node:net';
import type {
  Arrival,
  CompleteRequest,
  RequestValve,
  WireRequest,
} from '../../chaos/proxy/wire.ts';
import { deferred, type Deferred } from '../../base/domain/deferred.ts';
import type { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { InstanceValve } from './valve.ts';
import type { Trace } from '../traffic/trace.ts';

const ignoreReply: CompleteRequest = () => Promise.resolve(undefined);

export class ValveSwitch {
  #valve: InstanceValve;
  #next: Deferred<undefined> | undefined;
  /** While it is set, it receives the requests, and no valve does. */
  #unobserved: Trace | undefined;
  #waiting = 0;
  readonly #connections = new Set<Socket>();

  constructor(valve: InstanceValve) {
    this.#valve = valve;
  }

  forChannel(channel: string): Required<RequestValve> {
    const current = (): RequestValve => this.#valve.forChannel(channel);
    return {
      admit: (request, arrival) => this.#admit(channel, request, arrival),
      queueBehind: (request) => current().queueBehind?.(request),
      fails: (request) => current().fails?.(request) === true,
      repeats: (request) => this.#valve.deferrals.recalled.has(request),
      untilReachable: async () => current().untilReachable?.(),
      connected: (client) => {
        if (!this.#connections.has(client))
          client.once('close', () => {
            this.#connections.delete(client);
            this.#valve.emit('changed');
          });
        this.#connections.add(client);
      },
      subscribing: async (client) => current().subscribing?.(client),
      unsubscribing: (client) => current().unsubscribing?.(client),
      oversized: (what) => current().oversized?.(what),
      undecodable: (reason) => {
        current().undecodable(reason);
      },
    };
  }

  #admit(
    channel: string,
    request: WireRequest,
    arrival?: Arrival,
  ): Promise<CompleteRequest | undefined> {
    if (this.#unobserved) return Promise.resolve(this.#unobserved.record('A', channel, request));
    // A session must not expire between two trials.
    if (this.#next !== undefined && request.keepalive === true) return Promise.resolve(ignoreReply);
    const wait = this.#next?.promise ?? this.#valve.deferrals.of(channel, request);
    if (wait === undefined) return this.#valve.forChannel(channel).admit(request, arrival);
    this.#waiting += 1;
    return wait.then(() => {
      this.#waiting -= 1;
      // A blocking read that its client has given up would lose the task that it takes.
      const isAbandoned = request.blocking === true && arrival?.connection?.readable === false;
      return isAbandoned ? undefined : this.#admit(channel, request, arrival);
    });
  }

  /** Whether a request waits for the next run. */
  get hasWaitingRequests(): boolean {
    return this.#waiting > 0;
  }

  get openConnections(): number {
    return [...this.#connections].filter(({ destroyed }) => !destroyed).length;
  }

  abort(error: Inconclusive): void {
    this.#valve.abort(error);
  }

  /** Holds requests until `attach`. */
  detach(): void {
    this.#unobserved = undefined;
    this.#next ??= deferred<undefined>();
  }

  /** Forwards all requests at once, until `detach`. */
  bypass(trace: Trace): void {
    this.attach();
    this.#unobserved = trace;
  }

  /** Without a new valve, the held requests go to the old one, which is closed and drops them. */
  attach(valve = this.#valve): void {
    this.#valve = valve;
    this.#next?.resolve(undefined);
    this.#next = undefined;
  }
}
