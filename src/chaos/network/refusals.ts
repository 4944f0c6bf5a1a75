/** Reads the attempts that a private network has refused. */
import { databaseOnPort } from '../../base/domain/database-addresses.ts';
import { systemCode } from '../../base/domain/errors.ts';
import { coversEndpoint, endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../base/domain/target.ts';
import { stringToText } from '../../base/domain/text.ts';
import { realPath } from './host-sockets.ts';
import type { FailureCounts, KeeperProcess } from './keeper-process.ts';
import type { Attempts } from './messages.ts';
import { isSocketPath, type NetworkAddress } from './network.ts';

export interface Refusal {
  readonly address: NetworkAddress;
  readonly transport: 'tcp' | 'udp' | 'unix';
  /** What the client or the server has spoken, if it got that far. */
  readonly protocol?: string | undefined;
  /** The user has allowed the address, but it is that of a database. */
  readonly wasAllowed?: boolean;
}

/** Whether a pattern of `allowAddresses` or `refuseAddresses` matches. */
export function coversAddress(pattern: NetworkAddress, address: NetworkAddress): boolean {
  if (isSocketPath(pattern) !== isSocketPath(address)) return false;
  return isSocketPath(pattern)
    ? realPath(pattern) === realPath(address)
    : coversEndpoint(endpointOfPattern(pattern), endpointOfPattern(address));
}

const maxNamed = 5;

/** Such as `the undeclared address api.example.com:443, localhost:8125 (UDP)`. */
export function refusalsText(refusals: readonly [Refusal, ...Refusal[]]): string {
  const [{ address, protocol = '', wasAllowed }] = refusals;
  if (wasAllowed === true)
    return `the allowed address ${stringToText(address)}, which is that of a ${protocol} database`;
  const named = refusals
    .slice(0, maxNamed)
    .map((one) => `${stringToText(one.address)}${one.transport === 'udp' ? ' (UDP)' : ''}`);
  return `the undeclared address ${named.join(', ')}`;
}

/** It lasts as long as its network, as the records of the kernel do. */
export class RefusalWatch {
  readonly #keeper: KeeperProcess;
  readonly #expectedPorts = new Set<number>();
  #explained: FailureCounts = { tcp: 0, udp: 0 };
  #ownFailures = 0;
  #ownPending = 0;
  #isUndecided = false;

  constructor(keeper: KeeperProcess) {
    this.#keeper = keeper;
  }

  expectPorts(ports: readonly number[]): void {
    for (const port of ports) this.#expectedPorts.add(port);
  }

  /** The kernel also counts the failure of a connection of fencepost, which needs no look at its records. */
  async ownAttempt<T>(connecting: Promise<T>): Promise<T> {
    this.#ownPending += 1;
    try {
      return await connecting;
    } catch (error) {
      if (systemCode(error, '') === 'ECONNREFUSED') this.#ownFailures += 1;
      throw error;
    } finally {
      this.#ownPending -= 1;
    }
  }

  /**
   * A program may wait for a port on which one of its own processes will listen. `certain` leaves out
   * the ports that may be such.
   */
  async read(scope: 'certain' | 'all'): Promise<readonly Refusal[]> {
    const [own, pending] = [this.#ownFailures, this.#ownPending];
    const total = this.#keeper.failureCounts();
    const counts = { tcp: total.tcp - own, udp: total.udp };
    const isNew = counts.tcp > this.#explained.tcp || counts.udp > this.#explained.udp;
    if (!isNew && !(scope === 'all' && this.#isUndecided)) return [];
    const { refused, served, datagrams } = await this.#keeper.ask<Attempts>({ verb: 'attempts' });
    this.#explained = { ...counts, tcp: counts.tcp - pending };
    const unserved = refused.filter((one) => !this.#isOwnPort(one, served));
    const certain = unserved.filter(
      (one) => scope === 'all' || !isLoopback(one) || databaseOnPort(one.port) !== undefined,
    );
    this.#isUndecided = certain.length < unserved.length;
    return [...refusalsOf(certain, 'tcp'), ...refusalsOf(counts.udp > 0 ? datagrams : [], 'udp')];
  }

  #isOwnPort(endpoint: Endpoint, served: readonly Endpoint[]): boolean {
    const isServed = served.some((one) => displayEndpoint(one) === displayEndpoint(endpoint));
    return isLoopback(endpoint) && (isServed || this.#expectedPorts.has(endpoint.port));
  }
}

function refusalsOf(endpoints: readonly Endpoint[], transport: Refusal['transport']): Refusal[] {
  return [...new Set(endpoints.map(displayEndpoint))].map((address) => ({ address, transport }));
}
