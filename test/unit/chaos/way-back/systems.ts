/** The lock client of the simulation, and an ensemble such as etcd. Redis has its real adapter. */
import type { ClusterAccess, Member } from '../../../../src/chaos/protocol/cluster-access.ts';
import { observationFailed } from '../../../../src/chaos/protocol/observation.ts';
import type {
  AcquireRequest,
  Grant,
  LockProtocol,
} from '../../../../src/chaos/protocol/protocol.ts';
import type { ChaosSupport } from '../../../../src/chaos/protocol/support.ts';
import type { ChaosSystems } from '../../../../src/chaos/protocol/systems.ts';
import { known } from '../../../../src/base/domain/known.ts';
import type { Endpoint } from '../../../../src/base/domain/target.ts';
import { catalog } from '../../../helpers/chaos.ts';
import { found } from './cluster.ts';
import type { Machine } from './machine.ts';
import { host } from './redis-commands.ts';

// The virtual clock does not wait for a module to load.
await catalog.supportOf('redis').cluster?.();

export function simulatedSystems(machine: Machine): ChaosSystems {
  const protocol = lockProtocol(machine);
  const ensemble = ensembleSupport(machine);
  return {
    ...catalog,
    supportOf: (kind) => (kind === 'etcd' ? ensemble : catalog.supportOf(kind)),
    openProtocol: () => Promise.resolve(protocol),
  };
}

/** The keys as a client sees them. Each method rejects while no server takes the request. */
function keysOn(machine: Machine) {
  const reach = async (key: string) => {
    await machine.whileAlive();
    const server = machine.cluster.primaryFor(key);
    if (server === undefined) throw observationFailed('no primary answers');
    return server;
  };
  return {
    read: async (key: string) => machine.cluster.read(await reach(key), key),
    async write(key: string, value: string | undefined, ttlMs?: number) {
      machine.cluster.write(await reach(key), key, value, ttlMs);
    },
    /** Atomic. @returns whether the key had the expected value */
    async swap(
      key: string,
      expected: string | undefined,
      value: string | undefined,
      ttlMs?: number,
    ) {
      const server = await reach(key);
      if (machine.cluster.read(server, key) !== expected) return false;
      machine.cluster.write(server, key, value, ttlMs);
      return true;
    },
  };
}

function lockProtocol(machine: Machine): LockProtocol {
  const keys = keysOn(machine);
  const reply = (swap: Promise<boolean>, refusal: string, more: object = {}) =>
    swap.then(
      (isDone) => (isDone ? { outcome: 'ok', ...more } : { outcome: 'fail', code: refusal }),
      () => ({ outcome: 'fail', code: 'connect-failed' }),
    );
  const close = () => Promise.resolve();
  const client = {
    acquire: ({ lock, owner, leaseMs }: AcquireRequest) =>
      reply(keys.swap(lock, undefined, owner, leaseMs), 'busy', { grant: { owner } }),
    renew: (lock: string, { owner }: Grant, leaseMs: number) =>
      reply(keys.swap(lock, owner, owner, leaseMs), 'not-owner'),
    release: (lock: string, { owner }: Grant) =>
      reply(keys.swap(lock, owner, undefined), 'not-owner'),
    close,
  };
  const observer = {
    async state(lock: string) {
      const owner = await keys.read(lock);
      return owner === undefined ? { kind: 'absent' } : { kind: 'held', owner };
    },
    serverTimeMs: () => Promise.resolve(undefined),
    surroundings: () => Promise.resolve({ records: 1 }),
    close,
  };
  return {
    connect: () => Promise.resolve(client),
    observe: () => Promise.resolve(observer),
    interventions: {
      'remove-record': (_: unknown, lock: string, owner: string) =>
        keys.swap(lock, owner, undefined),
    },
  } as unknown as LockProtocol;
}

function ensembleSupport(machine: Machine): ChaosSupport {
  const keys = keysOn(machine);
  const serverAt = ({ port }: Endpoint) => found(machine.cluster.servers[port - 1]);
  const roleAt = (endpoint: Endpoint) => {
    const [leader, server] = [machine.cluster.primaryFor(''), serverAt(endpoint)];
    if (server === leader) return 'leader';
    return leader && server.follows === leader && server.isLinked && server.reachesPeers
      ? 'follower'
      : undefined;
  };
  const endpoints = () =>
    Promise.resolve(machine.cluster.servers.map(({ port }) => ({ host, port })));
  const access: ClusterAccess = {
    greeting: 'hello',
    missingGrants: () => Promise.resolve([]),
    discover: endpoints,
    entryPoints: endpoints,
    isCutOff: (_, endpoint) => Promise.resolve(!machine.cluster.hasQuorum(serverAt(endpoint))),
    openLeaseProbe: () =>
      Promise.resolve({
        tries: 'renewals',
        isServed: () => Promise.resolve(false),
        close: () => 0,
      }),
    witnesses: {
      read: (_, key) => keys.read(key),
      write: (_, key, value) => keys.write(key, value),
      remove: (_, key) => keys.write(key, undefined),
    },
    async health(_, members: readonly Member[]) {
      await machine.whileAlive();
      const having = (role: string | undefined) =>
        members.filter(({ endpoint }) => roleAt(endpoint) === role).map(({ name }) => name);
      const [primary] = having('leader');
      return {
        problems: having(undefined).map((subject) => ({ subject, text: 'is down' })),
        replicaSet: primary === undefined ? undefined : { primary, replicas: having('follower') },
        voters: known(members.map(({ name }) => name)),
      };
    },
  };
  return {
    protocols: [],
    cluster: () => Promise.resolve(access),
    members: { role: (_, endpoint) => Promise.resolve(roleAt(endpoint)) },
  };
}
