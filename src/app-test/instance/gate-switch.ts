/** Connects the proxies of a process to the gate of its current run. Between runs, its requests wait. */
import type { Socket } from 'node:net';
import type { CompleteRequest, RequestGate } from '../../proxy/wire.ts';
import { deferred, type Deferred } from '../../domain/deferred.ts';
import type { Inconclusive } from '../../services/inconclusive.ts';
import type { InstanceGate } from './gate.ts';

const ignoreReply: CompleteRequest = () => Promise.resolve(undefined);

export class GateSwitch {
  #gate: InstanceGate;
  #next: Deferred<undefined> | undefined;
  readonly #connections = new Set<Socket>();

  constructor(gate: InstanceGate) {
    this.#gate = gate;
  }

  forChannel(channel: string): Required<RequestGate> {
    const current = (): RequestGate => this.#gate.forChannel(channel);
    return {
      admit: (request, ...rest) => {
        const admit = (): Promise<CompleteRequest | undefined> => current().admit(request, ...rest);
        if (this.#next === undefined) return admit();
        // A session must not expire between two trials.
        return request.keepalive === true
          ? Promise.resolve(ignoreReply)
          : this.#next.promise.then(admit);
      },
      queueBehind: (request) => current().queueBehind?.(request),
      fails: (request) => current().fails?.(request) === true,
      untilReachable: async () => current().untilReachable?.(),
      connected: (client) => {
        if (!this.#connections.has(client))
          client.once('close', () => {
            this.#connections.delete(client);
            this.#gate.emit('changed');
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

  get openConnections(): number {
    return [...this.#connections].filter(({ destroyed }) => !destroyed).length;
  }

  abort(error: Inconclusive): void {
    this.#gate.abort(error);
  }

  /** Holds requests until `attach`. */
  detach(): void {
    this.#next ??= deferred<undefined>();
  }

  /** Without a new gate, the held requests go to the old one, which is closed and drops them. */
  attach(gate = this.#gate): void {
    this.#gate = gate;
    this.#next?.resolve(undefined);
    this.#next = undefined;
  }
}
