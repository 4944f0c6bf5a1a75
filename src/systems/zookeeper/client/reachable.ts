/** Finds the members that accept connections. The client library reports no reason and never gives up. */
import type { TargetError } from '../../../domain/errors.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../domain/target.ts';
import { connectFailure, openSocket, unreachable } from './socket.ts';

/**
 * Tries every member at once.
 * @returns `host:port` of those that accept
 * @throws {TargetError} if none does
 */
export async function reachableEndpoints(
  target: Target,
  timeoutMs: number,
): Promise<readonly string[]> {
  const failures = await Promise.all(
    target.endpoints.map((endpoint) => tryEndpoint(target, endpoint, timeoutMs)),
  );
  const accepting = target.endpoints.filter((_, index) => failures[index] === undefined);
  const failure = failures.find((one) => one?.code === 'tls-failed') ?? failures[0];
  if (accepting.length === 0 && failure !== undefined) throw failure;
  return accepting.map(({ host, port }) => `${host}:${port}`);
}

function tryEndpoint(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<TargetError | undefined> {
  return new Promise((resolve) => {
    const end = (failure?: TargetError): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(failure);
    };
    const socket = openSocket(target, endpoint, end);
    const timer = setTimeout(() => {
      end(
        unreachable(target, `${displayEndpoint(endpoint)} did not answer within ${timeoutMs} ms`),
      );
    }, timeoutMs);
    socket.on('error', (error) => {
      end(connectFailure(target, error));
    });
  });
}
