/** A temporary server behind an address that adapts logins, as that of `at` does. */
import { connect, createServer } from 'node:net';
import { afterAll, beforeAll, beforeEach } from 'vitest';
import { listenOnLoopback, type Listener } from '../../../src/chaos/proxy/listen.ts';
import { joinSockets } from '../../../src/chaos/proxy/relay.ts';
import type { LockConnection } from '../../../src/chaos/services/services.ts';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { useLab } from '../../helpers/servers.ts';

export interface AdaptedServer {
  readonly server: LockConnection;
  readonly port: number;
  readonly target: string;
}

/** Each test has a new connection to an empty server, so it knows no login of an earlier one. */
export function useAdaptedServer(system: string): AdaptedServer {
  const lab = useLab({ system, isPrivate: true });
  const state = {} as { server: LockConnection; port: number; target: string };
  let listener: Listener;
  beforeAll(async () => {
    const options = { noDelay: true, allowHalfOpen: true };
    listener = await listenOnLoopback(
      createServer(options, (client) => {
        const { adaptLogin, endpoint } = state.server;
        Promise.resolve(adaptLogin?.(client, 'server') ?? client).then(
          (adapted) => {
            joinSockets(adapted, connect({ ...endpoint, ...options }));
          },
          () => client.destroy(),
        );
      }),
    );
    Object.assign(state, { port: listener.endpoint.port, target: lab.target });
  });
  beforeEach(async () => {
    const support = (await appSystems()).get(system);
    const server = await support?.openLock(parseTarget(lab.target), undefined, 'temporary');
    if (server === undefined) throw new Error(system);
    await (state.server = server).erase();
    return () => server.close();
  });
  afterAll(() => listener.close());
  return state;
}
