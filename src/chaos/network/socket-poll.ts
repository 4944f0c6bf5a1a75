/** Reads the machine's table of Unix sockets once for all private networks. A long test has dozens of them. */
import { ownNetworkSockets, type HostSocket } from './host-sockets.ts';

type SocketListener = (sockets: readonly HostSocket[]) => void;

const pollMs = 100;
const listeners = new Set<SocketListener>();
let timer: NodeJS.Timeout | undefined;

/** @returns a function that ends the calls */
export function pollSockets(listener: SocketListener): () => void {
  listeners.add(listener);
  timer ??= setInterval(() => {
    const sockets = ownNetworkSockets();
    for (const one of listeners) one(sockets);
  }, pollMs).unref();
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
}
