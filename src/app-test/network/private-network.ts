/** Gives one of the user's programs or steps its private network. */
import type { Socket } from 'node:net';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { displayEndpoint } from '../../base/domain/target.ts';
import type { NetworkLease, NetworkRoute } from '../../chaos/network/lease.ts';
import { ignoreErrors, joinSockets } from '../../chaos/proxy/relay.ts';
import { isNamedPort, variablesUnder, type Variables } from '../file/templates.ts';
import { processHost } from '../testbed/process-places.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { routesOf, type Proxies } from './routes.ts';

export interface Networked {
  /** Its `network` is set, unless the test runs without isolation. */
  readonly testbed: Testbed;
  /** Kills the processes that are left in the network, and reports what they have tried. */
  readonly release: () => Promise<void>;
}

export interface NetworkRequest {
  readonly variables: Variables;
  readonly proxies?: Proxies | undefined;
  /** Further ports on which it listens itself. */
  readonly ownPorts?: readonly number[];
  readonly isInstance?: boolean;
}

/** The networks on each set of servers, with the routes by which the others reach their ports. */
const neighbours = new WeakMap<object, Map<NetworkLease, readonly NetworkRoute[]>>();

export async function enterNetwork(testbed: Testbed, request: NetworkRequest): Promise<Networked> {
  const { networks } = testbed.addresses;
  if (networks === undefined) return { testbed, release: () => Promise.resolve() };
  const { variables, proxies = new Map(), isInstance = false } = request;
  const ports = assignedPorts(variables);
  const ownPorts = [...ports.values(), ...(request.ownPorts ?? [])];
  const isOwn = ({ at }: NetworkRoute): boolean => ownPorts.some((port) => at === loopback(port));
  const group = getOrInsert(neighbours, testbed.processes, () => new Map());
  const network = await networks.lease({
    routes: routesOf(testbed, proxies).filter((route) => !isOwn(route)),
    lastRoutes: testbed.addresses.watchRoutes.filter((route) => !isOwn(route)),
    ownPorts,
    onAllowed: isInstance ? (address) => testbed.direct.add(address) : undefined,
  });
  await network.mount(testbed.addresses.trust?.mounts ?? []);
  const own = isInstance ? routesInto(network, publishedPorts(testbed, ports)) : [];
  const others = [...group];
  group.set(network, own);
  await Promise.all(others.flatMap(([other, routes]) => [network.open(routes), other.open(own)]));
  return {
    testbed: { ...testbed, network },
    release() {
      group.delete(network);
      return network.release();
    },
  };
}

/** By the name of the variable. */
function assignedPorts(variables: Variables): ReadonlyMap<string, number> {
  return new Map(
    Object.entries(variables).flatMap(([name, value]) =>
      (name === 'port' || isNamedPort(name)) && Number(value) > 0 ? [[name, Number(value)]] : [],
    ),
  );
}

/** An instance may tell the other its address, as a leader does. A fixed port is the same in both. */
function publishedPorts({ file }: Testbed, ports: ReadonlyMap<string, number>): readonly number[] {
  const used = variablesUnder(file.app);
  return [...ports].flatMap(([name, port]) =>
    used.includes(name) && name !== 'port.unused' && port !== file.app.port ? port : [],
  );
}

function routesInto(network: NetworkLease, ports: readonly number[]): readonly NetworkRoute[] {
  return ports.map((port) => ({ at: loopback(port), accept: joinInto(network, port) }));
}

/** Joins each socket to a port of the program in that network. */
export function joinInto(network: NetworkLease, port: number): (socket: Socket) => void {
  return (socket) => {
    ignoreErrors(socket);
    const join = (inner: Socket | undefined): void => {
      if (inner === undefined) socket.destroy();
      else joinSockets(socket, Object.assign(inner, { allowHalfOpen: true }).setNoDelay());
    };
    network.connect({ host: processHost, port }).then(join, () => socket.destroy());
  };
}

function loopback(port: number): string {
  return displayEndpoint({ host: processHost, port });
}
