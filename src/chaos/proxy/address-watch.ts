/** Notices when the user's processes use an address that is not declared. */
import { lookup } from 'node:dns/promises';
import { createServer, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import {
  coversEndpoint,
  endpointOfPattern,
  type ServerAddress,
} from '../../base/domain/server-addresses.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../base/domain/target.ts';
import { hasLocalPort, watchConnections } from '../../base/platform/processes/connections.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';
import type { Pids } from '../../base/platform/processes/table.ts';
import { listenOnLoopback, wasOwnListener, type Listener } from './listen.ts';

const dnsPorts = [53, 853];
/** Package managers, proxies and container engines need the real addresses. */
const toolVariable =
  /^(?:npm|yarn|pip|uv|corepack|cargo|docker|container)_|proxy|registry|index_url/i;

export interface WatchedProcesses<Address extends ServerAddress> {
  /** As `HOST:PORT` or `HOST:*`. */
  readonly allowed: readonly string[];
  /** Their descendants are watched too. */
  readonly pids: () => Pids;
  /** Further processes whose listeners are no foreign servers. */
  readonly relatives?: () => Pids;
  readonly onConnection: (remote: Endpoint) => void;
  /** Nothing has reached the address. */
  readonly onDecoy: (address: Address) => void;
}

export class AddressWatch<Address extends ServerAddress> {
  /** The variables that replace the undeclared URLs of the environment. */
  readonly decoys: Record<string, string> = {};
  readonly #watched: WatchedProcesses<Address>;
  /** It never forgets one, because a connection may be reported after its server has ended. */
  readonly #declared = new Map<string, Endpoint>();
  readonly #checks = new Map<string, Promise<void>>();
  readonly #listeners: Listener[] = [];
  #endWatch: (() => void) | undefined;

  constructor(watched: WatchedProcesses<Address>) {
    this.#watched = watched;
    this.declare(watched.allowed.map(endpointOfPattern));
  }

  declare(endpoints: readonly Endpoint[]): void {
    for (const endpoint of endpoints) this.#declared.set(displayEndpoint(endpoint), endpoint);
  }

  /** Call it before the first process starts. @param inherited the addresses in their environment */
  async open(inherited: readonly Address[]): Promise<void> {
    for (const address of inherited) if (this.#needsDecoy(address)) await this.#openDecoy(address);
    this.#endWatch = watchConnections(this.#watched.pids, (remotes) => void this.check(remotes));
  }

  async close(): Promise<void> {
    this.#endWatch?.();
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  /** Calls `onConnection` for each that is undeclared, and new. */
  async check(remotes: readonly Endpoint[]): Promise<void> {
    const checks = remotes
      .filter((remote) => !wasOwnListener(remote) && !dnsPorts.includes(remote.port))
      .map((remote) =>
        getOrInsert(this.#checks, displayEndpoint(remote), () => this.#check(remote)),
      );
    await Promise.all(checks);
  }

  async #check(remote: Endpoint): Promise<void> {
    if (this.#isDeclared(remote) || this.#isOwnProcess(remote)) return;
    const named = [...this.#declared.values()].filter(
      ({ host, port }) => isIP(host) === 0 && [0, remote.port].includes(port),
    );
    for (const { host, port } of named) {
      // Nothing can have connected to a name that does not resolve.
      const found = await lookup(host, { all: true }).catch(() => []);
      if (found.some(({ address }) => coversEndpoint({ host: address, port }, remote))) return;
    }
    this.#watched.onConnection(remote);
  }

  #needsDecoy({ variable, value, type, endpoint }: Address): boolean {
    const isUrl = value.includes('://') && type !== 'tcp';
    return (
      isUrl &&
      !toolVariable.test(variable) &&
      !this.#isDeclared(endpoint) &&
      !(variable in this.decoys)
    );
  }

  async #openDecoy(address: Address): Promise<void> {
    const server = createServer((socket) => {
      this.#watched.onDecoy(address);
      socket.destroy();
    });
    const listener = await listenOnLoopback(server);
    this.#listeners.push(listener);
    this.decoys[address.variable] = address.value.replace(
      /(?<=:\/\/)([^/]*@)?[^/?#]*/,
      `$1${displayEndpoint(listener.endpoint)}`,
    );
  }

  #isDeclared(remote: Endpoint): boolean {
    return [...this.#declared.values()].some((one) => coversEndpoint(one, remote));
  }

  /** Whether the other end belongs to fencepost, to one of its servers, or to one of the user's processes. */
  #isOwnProcess(remote: Endpoint): boolean {
    const interfaces = Object.values(networkInterfaces()).flat();
    if (!isLoopback(remote) && interfaces.every((one) => one?.address !== remote.host))
      return false;
    const roots = [process.pid, ...(this.#watched.relatives?.() ?? [])];
    return hasLocalPort(processTable().withDescendants(roots) ?? roots, remote.port) === true;
  }
}
