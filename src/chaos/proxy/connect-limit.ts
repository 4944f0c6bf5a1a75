/** A connection to 127.0.0.1 succeeds or fails at once, unless it is routed to a container that has just died. */
import type { Socket } from 'node:net';
import { isLoopback, type Endpoint } from '../../base/domain/target.ts';

const loopbackConnectMs = 4000;

/** A proxy has already accepted its client, whose own connect timeout therefore cannot end the wait. */
export function withConnectLimit(socket: Socket, server: Endpoint): Socket {
  if (!isLoopback(server)) return socket;
  // After a stall of this process, the result of the connect is read first.
  const timer = setTimeout(
    () => setImmediate(() => socket.connecting && socket.destroy()),
    loopbackConnectMs,
  ).unref();
  return socket.once('connect', () => {
    clearTimeout(timer);
  });
}
