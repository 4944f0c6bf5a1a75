/** Keeps `http_proxy` and its relatives from diverting a request that is meant for a stub. */
import type { Environment } from '../../base/domain/env.ts';
import { patternOf, serverAddresses } from '../../base/domain/server-addresses.ts';
import type { NetworkAddress } from './network.ts';
import { coversAddress } from './refusals.ts';

const proxyVariable = /^(?:https?|all|grpc)_proxy$/i;

/**
 * The variables to set. A proxy stays only if it may be reached, and then serves only other hosts.
 * @param allowed undefined if every address may be reached
 * @param declaredHosts the hosts at which stubs and servers stand
 */
export function proxyVariables(
  env: Environment,
  allowed: readonly NetworkAddress[] | undefined,
  declaredHosts: readonly string[],
): Record<string, string> {
  const proxies = Object.keys(env).filter((name) => proxyVariable.test(name) && env[name] !== '');
  const unreachable = proxies.filter((name) => !isReachable(env[name] ?? '', allowed));
  const direct = [env['no_proxy'], env['NO_PROXY'], 'localhost', '127.0.0.1', ...declaredHosts];
  // The program may also load a proxy from a file of its own.
  const exceptions = [...new Set(direct.filter(Boolean))].join(',');
  return {
    ...Object.fromEntries(unreachable.map((name) => [name, ''])),
    no_proxy: exceptions,
    NO_PROXY: exceptions,
  };
}

function isReachable(proxy: string, allowed: readonly NetworkAddress[] | undefined): boolean {
  const [address] = serverAddresses({ url: proxy.includes('://') ? proxy : `http://${proxy}` });
  return (
    allowed === undefined ||
    (address !== undefined &&
      allowed.some((one) => coversAddress(one, patternOf(address.endpoint))))
  );
}
