/** Checks that a member accepts connections. The client library reports no reason and never gives up. */
import type { TargetError } from '../../../base/domain/errors.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { connectFailure, openSocket, unreachable } from './socket.ts';

/** @returns the failure, if any */
export function tryEndpoint(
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
