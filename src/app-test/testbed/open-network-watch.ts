/** Without isolation, polls the connections of the user's commands for an address that is not declared. */
import { isIP } from 'node:net';
import { coversEndpoint } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../base/domain/target.ts';
import type { Pids } from '../../base/platform/processes/table.ts';
import { taggedProcesses } from '../../base/platform/processes/tagged-processes.ts';
import { AddressWatch } from '../../chaos/proxy/address-watch.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { topologyOfConnection } from '../../chaos/services/services.ts';
import { isNamedPort, type Variables } from '../file/templates.ts';
import { outsideAddresses, type OutsideAddress } from './outside-addresses.ts';
import type { Servers, TestbedRequest } from './servers.ts';
import { addressText, remedyText } from './undeclared-text.ts';

export class OpenNetworkWatch {
  readonly #request: TestbedRequest;
  readonly #onError: (error: Inconclusive) => void;
  readonly #watch: AddressWatch<OutsideAddress>;
  readonly #running = new Set<() => Pids>();

  constructor(request: TestbedRequest, onError: (error: Inconclusive) => void) {
    this.#request = request;
    this.#onError = onError;
    this.#watch = new AddressWatch({
      allowed: request.file.allowAddresses,
      pids: () => [...this.#running].flatMap((pidsOf) => pidsOf()),
      relatives: () => taggedProcesses(`${request.runId}/`) ?? [],
      onConnection: (remote) => {
        this.#endAtConnection(remote);
      },
      onDecoy: (address) => {
        const message = `the program or a step uses an undeclared address: ${addressText(address)}. Nothing was sent there`;
        this.#end(message, remedyText(request, [address.endpoint], [address]));
      },
    });
  }

  /** For the environment of each command. */
  get decoys(): Readonly<Record<string, string>> {
    return this.#watch.decoys;
  }

  /** Call it before the first command starts. */
  async open(servers: Servers): Promise<void> {
    this.#declareServers(servers, {});
    await this.#watch.open(
      this.#outside().filter(
        ({ source, overridden }) => source === 'the environment' && !overridden,
      ),
    );
  }

  close(): Promise<void> {
    return this.#watch.close();
  }

  /** Watches a command in the background. @returns a function that ends the watch */
  add(pids: () => Pids, servers: Servers, variables: Variables): () => void {
    this.#declareServers(servers, variables);
    this.#running.add(pids);
    return () => this.#running.delete(pids);
  }

  /** Ends the test if one of them is undeclared. */
  check(remotes: readonly Endpoint[]): Promise<void> {
    return this.#watch.check(remotes);
  }

  #endAtConnection(remote: Endpoint): void {
    const sources = this.#outside().filter((one) => mayBeSame(one, remote));
    const [source] = sources;
    const origin = source === undefined ? '' : ` (${addressText(source)})`;
    const remedy = sources.some(({ overridden }) => overridden)
      ? 'app.env replaces that variable, so the program probably prefers its .env file to the environment. Move that line to .env.example, and keep the file with its other lines.\n'
      : '';
    this.#end(
      `the program or a step connected to the undeclared address ${displayEndpoint(remote)}${origin}, and was stopped. It may have changed data there`,
      remedy +
        remedyText(
          this.#request,
          [remote],
          sources.filter((one) => !one.overridden),
        ),
    );
  }

  #end(message: string, hint: string): void {
    this.#onError(new Inconclusive('proxy-bypassed', message, hint));
  }

  #outside(): readonly OutsideAddress[] {
    return outsideAddresses(this.#request.file, this.#request.env);
  }

  #declareServers({ services, processes }: Servers, variables: Variables): void {
    for (const service of services.values()) {
      const { seeds, discovered = [] } = topologyOfConnection(service);
      const members = discovered.flatMap(({ announced, reachable }) => [announced, reachable]);
      this.#watch.declare([service.endpoint, ...seeds, ...members, ...(service.relays ?? [])]);
    }
    const assigned = Object.entries(variables).flatMap(([name, value]) =>
      (name === 'port' || isNamedPort(name)) && Number(value) > 0 ? Number(value) : [],
    );
    const ports = [...assigned, ...processes.flatMap((place) => place.ports)];
    this.#watch.declare(ports.map((port) => ({ host: '127.0.0.1', port })));
  }
}

/** A lookup would delay the end of the test. Only the port of a database is evidence without one. */
function mayBeSame({ endpoint, isDatabase }: OutsideAddress, remote: Endpoint): boolean {
  const isName = isIP(endpoint.host) === 0 && !isLoopback(endpoint);
  return (
    coversEndpoint(endpoint, remote) || (isDatabase && isName && endpoint.port === remote.port)
  );
}
