/** Reports every write of a test to the user's lock service, whoever sends it. */
import { displayEndpoint } from '../../base/domain/target.ts';
import type { Topology } from '../../chaos/proxy/proxy-group.ts';
import type { RequestValve, WireReply } from '../../chaos/proxy/wire.ts';
import type { LockStore, Service } from '../../chaos/services/services.ts';
import { withOverrides } from '../../chaos/services/store-overrides.ts';
import type { OwnKeys } from './own-keys.ts';

/** @param topology that of the lock service, which `service` may be a dependency on */
export function withWatchedProxies<Watched extends Service>(
  service: Watched,
  ownKeys: OwnKeys,
  { seeds, independent = false }: Topology,
): Watched {
  const openProxy: Service['openProxy'] = (valve, routes) => {
    const place = seeds.map(displayEndpoint).indexOf(displayEndpoint(routes.server));
    return service.openProxy(watchedValve(valve, ownKeys, independent ? place : 0), routes);
  };
  return { ...service, openProxy, hasOwnKeys: true };
}

function watchedValve(valve: RequestValve, ownKeys: OwnKeys, server: number): RequestValve {
  return {
    ...valve,
    async admit(request, arrival) {
      const complete = await valve.admit(request, arrival);
      if (complete === undefined || request.effect !== 'write') return complete;
      const end = await ownKeys.beginWrite(server, (keys) => keys.useOf(request), request.blocking);
      return async (reply) => {
        await end({ mayHaveWritten: mayHaveWritten(reply), createdKey: reply?.createdKey });
        return complete(reply);
      };
    },
  };
}

function mayHaveWritten(reply: WireReply | undefined): boolean {
  if (reply?.effect !== undefined) return reply.effect !== 'wrote-nothing';
  // An error, such as a timeout, does not prove that the request had no effect.
  return reply?.status !== 'rejected' || reply.isError === true;
}

/** The store knows the keys of the test. fencepost changes a key too when it ends or prolongs a lease. */
export function watchedStore(store: LockStore, ownKeys: OwnKeys): LockStore {
  const prolong = store.prolong?.bind(store);
  return withOverrides(store, {
    isOwn: (record, { path = record }) => ownKeys.includes(path),
    end: (record, ...rest) => ownKeys.whileChanging(record, () => store.end(record, ...rest)),
    ...(prolong && {
      prolong: (record, ...rest) => ownKeys.whileChanging(record, () => prolong(record, ...rest)),
    }),
  });
}
