/** Explains a failed connection to an address that Sentinel or Cluster announced. */
import { TargetError, type FencepostError } from '../../../base/domain/errors.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { rootCause } from './errors.ts';

/** Returns other errors, and errors about an address in the URL, unchanged. */
export function explainAnnounced(
  error: FencepostError,
  target: Target,
  endpoint: Endpoint,
): FencepostError {
  const address = displayEndpoint(endpoint);
  if (
    error.code !== 'target-unreachable' ||
    target.endpoints.map(displayEndpoint).includes(address)
  )
    return error;
  const source = target.kind === 'redis-sentinel' ? 'Sentinel' : 'the cluster';
  const mapped = target.natMap.find(({ reachable }) => displayEndpoint(reachable) === address);
  const announced = displayEndpoint(mapped?.announced ?? endpoint);
  // A partial listing prints the message without the hint.
  const origin =
    mapped === undefined
      ? `announced by ${source}; during a failover, try again later; behind a tunnel or NAT, add nat=${announced}~HOST:PORT to the URL`
      : `the nat= address for ${announced}`;
  return new TargetError(`cannot reach ${address} (${origin}): ${rootCause(error).message}`, {
    code: error.code,
    hint: `Check that the server is running. Behind a tunnel or NAT, repeat nat= for each announced address: ?nat=${announced}~HOST:PORT&nat=…`,
    cause: error,
    definite: true,
  });
}
