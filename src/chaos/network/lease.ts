/** The use of a private network by one program or step, with the addresses that it may reach. */
import type { Socket } from 'node:net';
import { allEnded } from '../../base/domain/deferred.ts';
import { FencepostError, UsageError } from '../../base/domain/errors.ts';
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import { ignoreErrors } from '../proxy/relay.ts';
import { realPath, type HostSocket } from './host-sockets.ts';
import type { BindMount } from './messages.ts';
import { isSocketPath, type NetworkAddress, type Network } from './network.ts';
import type { Refusal, RefusalWatch } from './refusals.ts';
import { pollSockets } from './socket-poll.ts';

export interface NetworkRoute {
  readonly at: NetworkAddress;
  /** The socket allows half-open connections, and has a listener for errors. @param wanted `at`, without a wildcard */
  readonly accept: (socket: Socket, wanted: NetworkAddress) => void;
  /** It is left out if its address cannot be opened. */
  readonly isOptional?: boolean;
}

export interface LeaseOwner {
  readonly onRefusals: (refusals: readonly Refusal[]) => void;
  /** The network is empty, and can be lent again. */
  readonly onRelease: () => void;
}

export class NetworkLease {
  readonly #network: Network;
  readonly #watch: RefusalWatch;
  readonly #owner: LeaseOwner;
  readonly #routes = new Map<NetworkAddress, NetworkRoute>();
  readonly #sockets = new Set<Socket>();
  readonly #stopPolling: () => void;
  #polling: Promise<unknown> | undefined;
  #released: Promise<void> | undefined;

  constructor(network: Network, watch: RefusalWatch, owner: LeaseOwner) {
    this.#network = network;
    this.#watch = watch;
    this.#owner = owner;
    network.onConnection = (socket, listened, wanted) => {
      this.#accept(socket, listened, wanted);
    };
    this.#stopPolling = pollSockets((sockets) => {
      // The next poll repeats a failed one, and `check` reports what still fails.
      this.#polling ??= this.#poll(sockets)
        .catch(() => undefined)
        .finally(() => (this.#polling = undefined));
    });
  }

  /** The words that precede a command. */
  launcher(cwd: string): readonly string[] {
    return this.#network.keeper.launcher(cwd);
  }

  /** The first route to an address wins. @throws {UsageError} `address-not-opened` */
  async open(routes: readonly NetworkRoute[]): Promise<void> {
    if (this.#released !== undefined) return;
    const opening = routes.flatMap((route) =>
      spellingsOf(route.at).flatMap((address) => {
        if (this.#routes.has(address)) return [];
        this.#routes.set(address, route);
        return this.#listen(address, route);
      }),
    );
    await allEnded(opening);
  }

  /** They stay for later leases of the network. Idempotent. */
  async mount(mounts: readonly BindMount[]): Promise<void> {
    if (mounts.length > 0) await this.#network.keeper.ask({ verb: 'mount', mounts });
  }

  /** A program is to listen on these ports, so a connection that they refuse is no attempt to leave. */
  expectPorts(ports: readonly number[]): void {
    this.#watch.expectPorts(ports);
  }

  /** @returns undefined if the host is another machine @throws {Error} with a code such as ECONNREFUSED */
  async connect(to: Endpoint): Promise<Socket | undefined> {
    if (this.#released !== undefined) throw new Error('the private network has been released');
    this.expectPorts([to.port]);
    const connecting = this.#network.keeper.ask<Socket | undefined>({ verb: 'connect', to });
    const socket = await this.#watch.ownAttempt(connecting);
    return socket && ignoreErrors(socket);
  }

  /** Reports every attempt so far. Call it when a run of the program has ended. */
  async check(): Promise<void> {
    await this.#polling;
    this.#owner.onRefusals(await this.#watch.read('all'));
  }

  /** Kills every process that is left in the network. Idempotent. */
  release(): Promise<void> {
    return (this.#released ??= this.#release());
  }

  async #release(): Promise<void> {
    this.#stopPolling();
    try {
      await this.#network.keeper.ask({ verb: 'clear' });
      await this.check();
    } finally {
      this.#network.onConnection = undefined;
      await this.#network.closeLocalListeners();
      for (const socket of this.#sockets) socket.destroySoon();
    }
    this.#owner.onRelease();
  }

  async #poll(sockets: readonly HostSocket[]): Promise<void> {
    this.#owner.onRefusals(await this.#watch.read('certain'));
    await this.#network.cover(sockets);
  }

  async #listen(address: NetworkAddress, { at, isOptional }: NetworkRoute): Promise<void> {
    try {
      await this.#network.listen(address);
    } catch (cause) {
      // The kernel may have no IPv6.
      if (isOptional === true || (address.startsWith('[') && !at.startsWith('['))) return;
      if (!(cause instanceof Error) || cause instanceof FencepostError) throw cause;
      throw new UsageError(`cannot open ${at} in the private network: ${cause.message}`, {
        code: 'address-not-opened',
        hint: 'Correct that address.',
        cause,
      });
    }
  }

  #accept(socket: Socket, listened: NetworkAddress, wanted: NetworkAddress): void {
    const route = this.#routes.get(listened);
    if (route === undefined) {
      socket.destroy();
      this.#owner.onRefusals([
        { address: wanted, transport: isSocketPath(wanted) ? 'unix' : 'tcp' },
      ]);
      return;
    }
    this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
    route.accept(socket, wanted);
  }
}

/** `localhost` has two addresses, and a path may lead through a symbolic link. */
function spellingsOf(address: NetworkAddress): readonly NetworkAddress[] {
  if (isSocketPath(address)) return [realPath(address)];
  const { host, port } = endpointOfPattern(address);
  if (host !== 'localhost') return [address.toLowerCase()];
  return ['127.0.0.1', '::1'].map((one) => displayEndpoint({ host: one, port }));
}
