/**
 * Searches the servers' client lists for connections of a worker that bypass its proxies. A server
 * that does not list its clients adds nothing: `BypassCheck` proves that the proxies were used.
 */
import { displayEndpoint } from '../../base/domain/target.ts';
import type { LockObserver, ServerConnections } from '../../chaos/protocol/protocol.ts';
import type { Actor } from '../workers/actor.ts';
import { coded, type ExecutionProblem } from './problems.ts';

/** The worker fields that identify its connections. */
export type ConnectedWorker = Pick<Actor, 'id' | 'clientName'> & {
  readonly proxies: Pick<Actor['proxies'], 'service'>;
};

export interface CheckedRoutes {
  readonly observer: Pick<LockObserver, 'connectionsOf'>;
  readonly actors: readonly ConnectedWorker[];
}

export class RouteCheck {
  readonly #routes: CheckedRoutes;
  readonly #problems = new Set<string>();
  #early = false;

  constructor(routes: CheckedRoutes) {
    this.#routes = routes;
  }

  get problems(): readonly ExecutionProblem[] {
    return coded('proxy-bypassed', [...this.#problems]);
  }

  /** Checks while every server still answers. Later calls do nothing. */
  async beforeFault(): Promise<void> {
    if (this.#early) return;
    this.#early = true;
    await this.check();
  }

  async check(): Promise<void> {
    const { observer, actors } = this.#routes;
    for (const worker of actors) {
      // A connection may open or close during the query.
      const before = proxied(worker);
      const seen = await observer.connectionsOf?.(worker.clientName);
      if (seen === undefined) return;
      const own = [...before, ...proxied(worker)];
      for (const problem of wrongRoutes(worker, seen, own)) this.#problems.add(problem);
    }
  }
}

/** A proxy's upstream connection: the server, and the client address that it should report. */
interface Proxied {
  readonly server: string;
  readonly address: string;
}

function proxied({ proxies }: ConnectedWorker): readonly Proxied[] {
  return proxies.service.flatMap((proxy) => {
    const server = displayEndpoint(proxy.upstream);
    return proxy.upstreamAddresses().map((address) => ({ server, address }));
  });
}

function wrongRoutes(
  worker: ConnectedWorker,
  seen: readonly ServerConnections[],
  proxies: readonly Proxied[],
): readonly string[] {
  // Use all proxies, because a server's announced address can differ from the target's.
  const own = new Set(proxies.map(({ address }) => address));
  const isOwn = (address: string): boolean =>
    own.has(address) || worker.proxies.service.some((one) => one.usedAddresses.has(address));
  return seen.flatMap(({ server, addresses = [] }) => {
    const foreign = addresses.filter((address) => !isOwn(address));
    const here = proxies.filter((one) => one.server === server);
    // Behind NAT, no address matches, so compare the number of connections instead.
    if (foreign.length === addresses.length && foreign.length <= here.length) return [];
    return foreign.map(
      (address) =>
        `worker ${worker.id} bypassed its proxies: ${server} sees its connection from ${address}, which is not a proxy address`,
    );
  });
}
