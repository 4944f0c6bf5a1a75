/**
 * Uses the servers' client lists to verify that each worker connects through its proxies. Network
 * faults do not affect a worker that bypasses them.
 */
import { displayEndpoint } from '../../domain/target.ts';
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
  /** A custom worker need not name its connections. */
  readonly customProgram: boolean;
}

export class RouteCheck {
  readonly #routes: CheckedRoutes;
  readonly #problems = new Set<string>();
  readonly #doubts = new Set<string>();
  #early = false;

  constructor(routes: CheckedRoutes) {
    this.#routes = routes;
  }

  /** Empty if every connection is confirmed to come from a proxy. */
  get problems(): readonly ExecutionProblem[] {
    return [
      ...coded('proxy-bypassed', [...this.#problems]),
      ...coded('evidence-missing', [...this.#doubts]),
    ];
  }

  /** Before the first fault, while every server must answer. Later calls do nothing. */
  async beforeFault(): Promise<void> {
    if (this.#early) return;
    this.#early = true;
    await this.#check(true);
  }

  /** At the end, when servers may be gone and connections closed: only wrong routes count. */
  async atEnd(): Promise<void> {
    await this.#check(!this.#early);
  }

  async #check(complete: boolean): Promise<void> {
    const { observer, actors, customProgram } = this.#routes;
    for (const worker of actors) {
      // A connection may open or close during the query.
      const before = proxied(worker);
      const seen = await observer.connectionsOf?.(worker.clientName);
      if (seen === undefined) return;
      const own = [...before, ...proxied(worker)];
      for (const problem of wrongRoutes(worker.id, seen, own)) this.#problems.add(problem);
      if (!complete) continue;
      for (const problem of gaps(worker, seen, customProgram)) this.#doubts.add(problem);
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
  worker: string,
  seen: readonly ServerConnections[],
  proxies: readonly Proxied[],
): readonly string[] {
  // Use all proxies, because a server's announced address can differ from the target's.
  const own = new Set(proxies.map(({ address }) => address));
  return seen.flatMap(({ server, addresses = [] }) => {
    const foreign = addresses.filter((address) => !own.has(address));
    const here = proxies.filter((one) => one.server === server);
    // Behind NAT, no address matches, so compare the number of connections instead.
    if (foreign.length === addresses.length && foreign.length <= here.length) return [];
    return foreign.map(
      (address) =>
        `worker ${worker} bypassed its proxies: ${server} sees its connection from ${address}, which is not a proxy address`,
    );
  });
}

function gaps(
  worker: ConnectedWorker,
  seen: readonly ServerConnections[],
  customProgram: boolean,
): readonly string[] {
  const silent = seen.filter(({ addresses }) => addresses === undefined);
  if (silent.length > 0) {
    const names = silent.map(({ server }) => server).join(', ');
    return [
      `whether worker ${worker.id} goes through its proxies is unknown: ${names} did not list its clients`,
    ];
  }
  if (customProgram || seen.some(({ addresses }) => addresses?.length !== 0)) return [];
  return [`no server shows a connection of worker ${worker.id} before the first fault`];
}
