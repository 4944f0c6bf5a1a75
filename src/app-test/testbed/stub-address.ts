/**
 * The direct address of a stub. A setup step may store it in the data, where both instances find it.
 * So each connection to it is relayed to the proxy of the process that opened it.
 */
import { connect, createServer, type Socket } from 'node:net';
import type { Endpoint } from '../../base/domain/target.ts';
import { connectionOwnerTest } from '../../base/platform/processes/connections.ts';
import { taggedProcesses } from '../../base/platform/processes/tagged-processes.ts';
import { listenOnLoopback, type Listener } from '../../chaos/proxy/listen.ts';
import { joinSockets } from '../../chaos/proxy/relay.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';

/** A running program, and its own proxy for one stub. */
export interface StubClient {
  readonly channel: string;
  /** The direct address in its set of servers. */
  readonly direct: Endpoint;
  readonly proxy: Endpoint;
  readonly pids: () => readonly number[];
  readonly onError: (error: Inconclusive) => void;
}

/** Of all sets of servers, because with `--jobs` one may have a copy of the data of another. */
const clients = new Set<StubClient>();
/** The channel of each direct address, by its port. */
const ports = new Map<number, string>();

export function isStubPort(port: number): boolean {
  return ports.has(port);
}

export function stubAddresses(channel: string): readonly Endpoint[] {
  return [...ports].flatMap(([port, own]) => (own === channel ? { host: '127.0.0.1', port } : []));
}

/** A private network needs none, because it leads the direct address to the proxy. @returns a function that removes it */
export function addStubClient(client: StubClient): () => void {
  clients.add(client);
  return () => clients.delete(client);
}

/**
 * @param unrecorded serves all that is no instance
 * @param tag that of the commands of this test
 */
export async function openStubAddress(
  channel: string,
  unrecorded: Endpoint,
  tag: string,
): Promise<Listener> {
  const accept = (socket: Socket): void => {
    const candidates = [...clients].filter((one) => one.channel === channel);
    const ownsIt = candidates.length === 0 ? undefined : connectionOwnerTest(socket);
    const owner = candidates.find(({ pids }) => ownsIt?.(pids()));
    if (
      owner === undefined &&
      ownsIt &&
      ownsIt([process.pid, ...(taggedProcesses(tag) ?? [])]) !== true
    ) {
      // A connection without a request, such as a check of the port, has no effect.
      socket.once('data', () => {
        for (const { direct, onError } of candidates)
          if (direct.port === listener.endpoint.port) onError(unknownSender(channel));
      });
    }
    const { host, port } = owner?.proxy ?? unrecorded;
    joinSockets(socket, connect({ host, port, noDelay: true, allowHalfOpen: true }));
  };
  const listener = await listenOnLoopback(
    createServer({ noDelay: true, allowHalfOpen: true }, accept),
    { admitsDeparted: true },
  );
  ports.set(listener.endpoint.port, channel);
  return {
    ...listener,
    close() {
      ports.delete(listener.endpoint.port);
      return listener.close();
    },
  };
}

function unknownSender(channel: string): Inconclusive {
  return new Inconclusive(
    'proxy-bypassed',
    `the stub "${channel}" received a request at the address that "prepare" and "setup" get, and the instance that sent it cannot be identified`,
    `An address that is stored in the data works only outside a container, and if the program waits for the reply. Otherwise, make the program take \${${channel}.url} from app.env.`,
  );
}
