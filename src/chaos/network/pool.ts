/** The private networks of one test. Each is lent to one program or step at a time, and then reused. */
import type { Environment } from '../../base/domain/env.ts';
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { listenersFor, relayToAllowed } from './allowed.ts';
import { allSockets, ownNetworkSockets } from './host-sockets.ts';
import { NetworkLease, type NetworkRoute } from './lease.ts';
import { isSocketPath, Network, type NetworkAddress } from './network.ts';
import { coversAddress, RefusalWatch, type Refusal } from './refusals.ts';
import { requireNetworkSupport } from './tools.ts';

export interface NetworkRules {
  /** `allowAddresses`: they are reached as they are. */
  readonly allowed: readonly NetworkAddress[];
  /** `refuseAddresses`: their refusal is expected. */
  readonly refused: readonly NetworkAddress[];
  /** It may get the same attempt again. Nothing has left the network. */
  readonly onRefusals: (refusals: readonly [Refusal, ...Refusal[]]) => void;
}

export interface NetworkLeaseRequest {
  /** They come before the allowed addresses. */
  readonly routes: readonly NetworkRoute[];
  /** They come after them. */
  readonly lastRoutes?: readonly NetworkRoute[] | undefined;
  /** The ports on which the program is to listen. */
  readonly ownPorts?: readonly number[];
  readonly onAllowed?: ((address: NetworkAddress) => void) | undefined;
}

interface Pooled {
  readonly network: Network;
  readonly watch: RefusalWatch;
}

export class NetworkPool {
  readonly #env: Environment;
  readonly #rules: NetworkRules;
  readonly #networks: Network[] = [];
  readonly #starts: Promise<unknown>[] = [];
  readonly #idle: Promise<Pooled>[] = [];
  readonly #leases = new Set<NetworkLease>();

  constructor(env: Environment, rules: NetworkRules) {
    this.#env = env;
    this.#rules = rules;
  }

  /** Starts networks in the background, so that no lease has to wait for one. */
  prepare(count: number): void {
    this.#idle.push(...Array.from({ length: count }, () => this.#start()));
  }

  /** @throws {GuardRefused} `no-isolation` @throws {UsageError} `address-not-opened` */
  async lease(request: NetworkLeaseRequest): Promise<NetworkLease> {
    const pooled = await (this.#idle.pop() ?? this.#start());
    await pooled.network.cover(ownNetworkSockets());
    const lease: NetworkLease = new NetworkLease(pooled.network, pooled.watch, {
      onRefusals: (refusals) => {
        this.report(refusals);
      },
      onRelease: () => {
        this.#leases.delete(lease);
        this.#idle.push(Promise.resolve(pooled));
      },
    });
    this.#leases.add(lease);
    const { routes, lastRoutes = [], ownPorts = [] } = request;
    lease.expectPorts(ownPorts);
    const others = [...this.#allowedRoutes(request), ...lastRoutes];
    await lease.open([...routes, ...others.filter(({ at }) => !this.#isExpected(at))]);
    return lease;
  }

  /** Reports every attempt so far. */
  async check(): Promise<void> {
    await Promise.all([...this.#leases].map((lease) => lease.check()));
  }

  /** Reports the last attempts, and kills every process in the networks. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#starts, ...[...this.#leases].map((one) => one.release())]);
    await Promise.all(this.#networks.splice(0).map((network) => network.close()));
  }

  #start(): Promise<Pooled> {
    const starting = this.#newNetwork();
    // `lease` reports a failure.
    this.#starts.push(starting.catch(() => undefined));
    return starting;
  }

  async #newNetwork(): Promise<Pooled> {
    const network = new Network(await requireNetworkSupport(this.#env));
    this.#networks.push(network);
    await network.keeper.ready;
    await network.cover(allSockets(this.#networks.map(({ keeper }) => keeper.pid)));
    return { network, watch: new RefusalWatch(network.keeper) };
  }

  #allowedRoutes({ ownPorts = [], onAllowed }: NetworkLeaseRequest): readonly NetworkRoute[] {
    const accept: NetworkRoute['accept'] = (socket, address) => {
      onAllowed?.(address);
      relayToAllowed(socket, address, (protocol) => {
        const transport = isSocketPath(address) ? 'unix' : 'tcp';
        this.report([{ address, transport, protocol, wasAllowed: true }]);
      });
    };
    return this.#rules.allowed
      .flatMap((allowed) =>
        listenersFor(allowed).filter(
          (one) => one === allowed || !ownPorts.includes(endpointOfPattern(one).port),
        ),
      )
      .map((at) => ({ at, accept, isOptional: !this.#rules.allowed.includes(at) }));
  }

  #isExpected(address: NetworkAddress): boolean {
    return this.#rules.refused.some((pattern) => coversAddress(pattern, address));
  }

  /** Passes on those that are not expected. */
  report(refusals: readonly Refusal[]): void {
    const [first, ...rest] = refusals.filter(({ address }) => !this.#isExpected(address));
    if (first !== undefined) this.#rules.onRefusals([first, ...rest]);
  }
}
