/** The TCP connections of processes. Undefined means that they cannot be read; see `ProcessTable.blindSpots`. */
import { isLoopback, type Endpoint } from '../../domain/target.ts';
import { processTable } from './system-table.ts';
import type { Pids, TcpSocket } from './table.ts';

/**
 * @param accepted a connection on the loopback address
 * @returns a test of whether one of some processes has its other end open
 */
export function connectionOwnerTest(
  accepted: Readonly<Partial<Record<'localPort' | 'remotePort', number | undefined>>>,
): (pids: Pids) => boolean | undefined {
  const socketsOf = processTable().socketSnapshot();
  return (pids) =>
    socketsOf(pids)?.some(
      ({ localPort, remote }) =>
        localPort === accepted.remotePort && remote?.port === accepted.localPort,
    );
}

/** Whether the process is connected to the port, from any network namespace. */
export function isClientOf(port: number, pid: number): boolean | undefined {
  return processTable()
    .sockets([pid])
    ?.some(({ remote }) => remote?.port === port);
}

export function listeningPorts(pids: Pids): readonly number[] | undefined {
  const sockets = processTable().sockets(pids);
  return sockets && portsOf(sockets);
}

/** Whether bytes that a client has sent to a port of these processes wait in the kernel. */
export function hasUnreadRequest(pids: Pids): boolean | undefined {
  const sockets = processTable().sockets(pids);
  if (sockets === undefined) return undefined;
  const ports = portsOf(sockets);
  return sockets
    .filter(({ isEstablished, remote }) => isEstablished || remote === undefined)
    .some(({ hasUnread, localPort }) => hasUnread && ports.includes(localPort));
}

/** Whether one of them listens on the port, or has a connection from it. */
export function hasLocalPort(pids: Pids, port: number): boolean | undefined {
  return processTable()
    .sockets(pids)
    ?.some(({ localPort }) => localPort === port);
}

/** The remote addresses of the connections that these processes have opened. */
export function remoteAddresses(pids: Pids): readonly Endpoint[] | undefined {
  const sockets = processTable().sockets(pids);
  return sockets && remotesOf(sockets);
}

/** Like `remoteAddresses`, for repeated calls. */
export class ConnectionSampler {
  readonly #socketsOf = processTable().socketSampler();

  /** @returns the remote addresses, if there may be a new one */
  sample(pids: Pids): readonly Endpoint[] | undefined {
    const sockets = this.#socketsOf(pids);
    return sockets && remotesOf(sockets);
  }
}

/** Polls processes and their descendants. @returns a function that ends the watch */
export function watchConnections(
  pids: () => Pids,
  onConnections: (remotes: readonly Endpoint[]) => void,
): () => void {
  // A service that shuts down closes its listener before the connections that it has accepted.
  const listened = new Set<number>();
  const onSockets = (sockets: readonly TcpSocket[]): void => {
    for (const port of portsOf(sockets)) listened.add(port);
    onConnections(remotesOf(sockets, listened));
  };
  return processTable().watchSockets(pids, onSockets);
}

function portsOf(sockets: readonly TcpSocket[]): readonly number[] {
  return [...new Set(sockets.flatMap(({ remote, localPort }) => (remote ? [] : localPort)))];
}

function remotesOf(
  sockets: readonly TcpSocket[],
  ports: ReadonlySet<number> = new Set(portsOf(sockets)),
): readonly Endpoint[] {
  const outgoing = sockets.flatMap(({ isEstablished, localPort, remote }) =>
    isEstablished && remote && !ports.has(localPort) ? { localPort, remote } : [],
  );
  // An event loop, such as that of pika, may wake itself through a pair of TCP sockets.
  return outgoing
    .filter(
      ({ localPort, remote }) =>
        !outgoing.some((one) => one.localPort === remote.port && one.remote.port === localPort),
    )
    .map(({ remote }) => remote)
    .filter((remote) => !isLoopback(remote) || !ports.has(remote.port));
}
