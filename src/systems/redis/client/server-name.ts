/** The names against which a server's TLS certificate is verified. */
import { isIP } from 'node:net';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';
import type { Target } from '../../../base/domain/target.ts';

/**
 * A cluster can announce IP addresses while its certificate has only its host name, as on Azure. An
 * announced address may therefore present a certificate for a host of the URL: such a host is
 * already trusted to say where the keys are.
 * @param origin the target as the user wrote it
 */
export function serverIdentity(host: string, origin: Target): ConnectionOptions {
  const { tls, endpoints } = origin;
  if (tls?.serverName !== undefined) return { servername: tls.serverName };
  if (isIP(host) === 0) return { servername: host };
  const hosts = endpoints.map((endpoint) => endpoint.host);
  const names = hosts.includes(host) ? [] : hosts.filter((one) => isIP(one) === 0);
  // SNI does not allow an IP address.
  const [servername = ''] = names;
  if (names.length === 0 || tls?.verify === 'ca') return { servername };
  return {
    servername,
    checkServerIdentity(_servername, certificate) {
      const errors = [host, ...names].map((name) => checkServerIdentity(name, certificate));
      return errors.includes(undefined) ? undefined : errors[0];
    },
  };
}
