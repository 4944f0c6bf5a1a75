/** Finds the connections of an instance that do not go through its proxies. */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { databaseOnPort } from '../../base/domain/database-addresses.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../base/domain/target.ts';
import {
  type ConnectionSampler,
  listenerName,
  remoteAddresses,
  watchConnections,
} from '../../base/platform/processes/connections.ts';
import { serversOf } from '../../chaos/proxy/proxy-group.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { outsideDatabases } from '../testbed/outside-databases.ts';
import { isStubPort } from '../testbed/stub-address.ts';
import { topologyOfConnection } from '../../chaos/services/services.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from './instance.ts';
import { isAssignedPort } from './workspace.ts';

/** @param sampler leaves out the connections that it has already reported */
export function directConnections(
  instance: Instance,
  sampler?: ConnectionSampler,
): readonly Endpoint[] {
  const pids = instance.program.pids();
  const remotes = sampler === undefined ? remoteAddresses(pids) : sampler.sample(pids);
  // If they cannot be read, the report lists that as not checked.
  return withoutProxies(remotes ?? [], instance);
}

/** Adds them to its testbed as they are opened. @returns a function that ends the watch */
export function watchDirectConnections(instance: Instance): () => void {
  return watchConnections(instance.program.pid ?? -1, (remotes) => {
    instance.process.testbed.direct.push(...withoutProxies(remotes, instance));
  });
}

function withoutProxies(
  remotes: readonly Endpoint[],
  { program, process: { testbed, proxies } }: Instance,
): readonly Endpoint[] {
  // The connections of a launcher are not those of its container.
  if (program.container !== undefined) return [];
  const isOwn = (port: number): boolean =>
    isAssignedPort(port) ||
    isStubPort(port) ||
    testbed.processes.some(({ ports }) => ports.includes(port)) ||
    proxies.some(({ endpoint }) => endpoint.port === port);
  return remotes.filter((remote) => !isLoopback(remote) || !isOwn(remote.port));
}

/** @throws {Inconclusive} one of `connections` leads to a service that has a proxy, or to a stray database */
export async function requireProxies(
  testbed: Testbed,
  connections: readonly Endpoint[],
): Promise<void> {
  for (const [name, service] of testbed.services) {
    const servers = [...serversOf(topologyOfConnection(service)), ...(service.relays ?? [])];
    for (const endpoint of servers) {
      const samePort = connections.filter(({ port }) => port === endpoint.port);
      if (samePort.length === 0) continue;
      // Nothing can have connected to a name that does not resolve.
      const addresses = await lookup(endpoint.host, { all: true }).catch(() => []);
      const isService = (remote: Endpoint): boolean =>
        (isLoopback(remote) && isLoopback(endpoint)) ||
        addresses.some(({ address }) => address === remote.host);
      if (!samePort.some(isService)) continue;
      throw new Inconclusive(
        'proxy-bypassed',
        `the program bypasses the proxy of "${name}": it connects directly to ${displayEndpoint(endpoint)}`,
        `Make every connection use \${${name}.url} or \${${name}.hosts}.`,
      );
    }
  }
  requireNoStrayDatabase(connections, testbed);
}

const databaseProcess =
  /^(?:postgres|pgbouncer|mysqld|mariadbd|(?:redis|valkey)-server|etcd|mongod)$/;

/** A program that uses a database without a proxy cannot pass. Nothing connects to the database. */
export function unproxiedDatabase(
  connections: readonly Endpoint[],
  { file, env }: Pick<Testbed, 'file' | 'env'>,
  consequence = 'those requests were not tested',
): AppProblem | undefined {
  if (connections.length === 0) return undefined;
  const known = outsideDatabases(file, env);
  for (const [text, remote] of new Map(connections.map((one) => [displayEndpoint(one), one]))) {
    const address = known.find(({ endpoint }) => mayBeSame(endpoint, remote));
    const type =
      address?.type ??
      databaseOnPort(remote.port) ??
      (isLoopback(remote) ? listenerName(remote.port, databaseProcess) : undefined);
    if (type === undefined) continue;
    const origin = address === undefined ? '' : `, from ${address.variable} in ${address.source}`;
    return {
      code: 'proxy-bypassed',
      message: `the program connects to the database at ${text} (${type}${origin}) without a proxy, so ${consequence}`,
      hint: 'The test may have changed its data. Declare it under "dependencies", and pass its address in app.env.',
    };
  }
  return undefined;
}

/**
 * Every further run could change the data of a server that the user did not choose.
 * @throws {Inconclusive} the program took the address of a database from `.env` or the environment
 */
function requireNoStrayDatabase(connections: readonly Endpoint[], testbed: Testbed): void {
  const known = outsideDatabases(testbed.file, testbed.env);
  const stray = connections.filter((remote) => {
    const sources = known.filter(({ endpoint }) => mayBeSame(endpoint, remote));
    return sources.length > 0 && sources.every(({ source }) => source !== 'app.env');
  });
  const problem = unproxiedDatabase(stray, testbed);
  if (problem !== undefined) throw new Inconclusive(problem.code, problem.message, problem.hint);
}

/** A host name is not resolved: its port is evidence enough. */
function mayBeSame(address: Endpoint, remote: Endpoint): boolean {
  if (address.port !== remote.port) return false;
  if (isLoopback(address)) return isLoopback(remote);
  return isIP(address.host) === 0 || address.host === remote.host;
}
