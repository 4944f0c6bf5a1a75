/** Redis in an application test: any topology as the lock service, or one server as a dependency. */
import {
  serviceTimeoutMs,
  type LockConnection,
  type ServerDescription,
  type ServerOrigin,
} from '../../../chaos/services/services.ts';
import {
  displayEndpoint,
  reachableAt,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../base/domain/target.ts';
import { serversOf } from '../../../chaos/proxy/proxy-group.ts';
import { tlsOptions } from '../../../base/platform/tls-options.ts';
import { serverConnection, type ClientOptions, type RedisSender } from '../client/outcomes.ts';
import { fieldsOf, items } from '../client/replies.ts';
import { connectToTarget, sentinelConnection } from '../client/routing.ts';
import { openLoginRelay, withAnyLogin, type AnyLogin } from './any-login.ts';
import { redisContents } from './contents.ts';
import { RedisExpiryLog } from './expiry-log.ts';
import { RedisKeyAccess } from './key-access.ts';
import { RedisLockStore } from './lock-store.ts';
import { majorityStore } from './majority-store.ts';
import { sharedQueueOf } from './queues.ts';
import { redisData, redisWatch } from './server-data.ts';

type Servers = Pick<
  LockConnection,
  | 'topology'
  | 'store'
  | 'erase'
  | 'data'
  | 'keys'
  | 'findPrimary'
  | 'sharedQueue'
  | 'readContents'
  | 'describe'
  | 'watchWrites'
  | 'close'
>;

export async function openRedis(
  target: Target,
  origin: ServerOrigin = 'user',
): Promise<LockConnection & AnyLogin> {
  const options = { target, requestTimeoutMs: serviceTimeoutMs, clientName: 'fencepost-test' };
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const servers = await (target.kind === 'redlock'
    ? openIndependent(options)
    : openRouted(options, origin));
  return {
    ...servers,
    ...(origin === 'temporary' && (await acceptAnyLogin(options, servers))),
    endpoint: target.endpoints[0],
    tls,
    url: (...proxies) =>
      proxies.length > 0
        ? clientUrl(target, 'redis', proxies)
        : clientUrl(target, tls === undefined ? 'redis' : 'rediss', target.endpoints),
  };
}

async function acceptAnyLogin(
  options: ClientOptions,
  servers: Servers,
): Promise<AnyLogin & Pick<LockConnection, 'relays' | 'adaptLogin' | 'close'>> {
  const { kind, endpoints } = options.target;
  // Sentinel and Cluster clients would leave a relay for the addresses that the servers announce.
  const relays = await Promise.all(
    (kind === 'redis' || kind === 'redlock' ? endpoints : []).map((server) =>
      openLoginRelay(server, () => readAccounts(options, server)),
    ),
  );
  const [first, ...rest] = relays.map(({ endpoint }) => endpoint);
  const readFirst = (): Promise<readonly string[]> =>
    readAccounts(options, servers.topology?.discovered?.[0]?.reachable ?? endpoints[0]);
  let accounts: Promise<readonly string[]> | undefined;
  return {
    relays: first && [first, ...rest],
    // A proxy changes logins itself.
    adaptLogin: (client, to) => (to === 'proxy' ? client : withAnyLogin(client, readFirst)),
    // The first proxy opens after the setup, and a later one perhaps while a server is stopped.
    readAccounts: () => (accounts ??= readFirst()),
    async close() {
      await Promise.all([servers.close(), ...relays.map((relay) => relay.close())]);
    },
  };
}

/** A server that is down has none. The program's own connection shows that failure. */
async function readAccounts(options: ClientOptions, server: Endpoint): Promise<readonly string[]> {
  const connection = serverConnection(options, server);
  const reply = await connection.send('ACL', 'USERS');
  connection.close();
  return reply.outcome === 'ok' ? items(reply.value).map(String) : [];
}

/** Valkey also reports the version of Redis with which it is compatible. */
async function describeServer(server: Pick<RedisSender, 'send'>): Promise<ServerDescription> {
  const reply = await server.send('INFO', 'server');
  const info = reply.outcome === 'ok' ? String(reply.value) : '';
  const product = info.includes('valkey_version:') ? 'Valkey' : 'Redis';
  return { product, version: new RegExp(`${product}_version:([\\d.]+)`, 'i').exec(info)?.[1] };
}

/** Only Sentinel clients accept a URL with several hosts. */
function clientUrl(target: Target, scheme: string, endpoints: readonly Endpoint[]): string {
  const { kind, username = '', password, path } = target;
  const secret = password === undefined ? '' : `:${encodeURIComponent(password.reveal())}`;
  const account = encodeURIComponent(username) + secret;
  const sentinel = kind === 'redis-sentinel';
  return [
    sentinel ? `${scheme}+sentinel://` : `${scheme}://`,
    account === '' ? '' : `${account}@`,
    (sentinel ? endpoints : endpoints.slice(0, 1)).map(displayEndpoint).join(','),
    path === '' ? '' : `/${encodeURIComponent(path)}`,
  ].join('');
}

async function openRouted(options: ClientOptions, origin: ServerOrigin): Promise<Servers> {
  const { target } = options;
  const connection = await connectToTarget({ ...options, followsFailover: true });
  const store = new RedisLockStore(connection, target);
  const sentinels = target.kind === 'redis-sentinel' ? await announcedSentinels(options) : [];
  const discovered = [...(await connection.announced()), ...sentinels];
  const data = { ...redisData([connection]), expiries: new RedisExpiryLog([connection]) };
  return {
    topology: { seeds: target.endpoints, discovered },
    store,
    erase() {
      data.forget();
      return store.erase();
    },
    data,
    keys: [new RedisKeyAccess(connection, target)],
    async findPrimary() {
      if (target.kind === 'redis') return undefined;
      const [primary] = await connection.primaries();
      const servers = serversOf({ seeds: target.endpoints, discovered });
      return servers.find((server) => displayEndpoint(server) === primary?.name);
    },
    sharedQueue: origin === 'user' ? sharedQueueOf(connection) : undefined,
    readContents: () => redisContents(target, [connection]),
    describe: async () => describeServer((await connection.primaries())[0] ?? connection),
    watchWrites: redisWatch([connection]),
    close() {
      data.forget();
      data.expiries.close();
      connection.close();
      return Promise.resolve();
    },
  };
}

/** Clients add the other sentinels to their list, and may connect to any of them. */
async function announcedSentinels(options: ClientOptions): Promise<readonly NatEntry[]> {
  const { target } = options;
  const peersOf = async (sentinel: Endpoint): Promise<readonly NatEntry[]> => {
    const connection = sentinelConnection(options, sentinel);
    const reply = await connection.send('SENTINEL', 'SENTINELS', target.path);
    connection.close();
    return (reply.outcome === 'ok' ? items(reply.value) : []).map(fieldsOf).map((fields) => {
      const announced = { host: fields.get('ip') ?? '', port: Number(fields.get('port')) };
      return { announced, reachable: reachableAt(target, announced) };
    });
  };
  const peers = (await Promise.all(target.endpoints.map(peersOf))).flat();
  if (target.endpoints.length > 1) return peers;
  // A sentinel does not list itself, so only its peers know the address that it announces.
  return peers.concat(...(await Promise.all(peers.map(({ reachable }) => peersOf(reachable)))));
}

async function openIndependent(options: ClientOptions): Promise<Servers> {
  const { target } = options;
  const [seed, ...otherSeeds] = target.endpoints;
  const first = serverConnection(options, seed);
  const rest = otherSeeds.map((endpoint) => serverConnection(options, endpoint));
  const data = { ...redisData([first, ...rest]), expiries: new RedisExpiryLog([first, ...rest]) };
  const close = (): Promise<void> => {
    data.forget();
    data.expiries.close();
    for (const connection of [first, ...rest]) connection.close();
    return Promise.resolve();
  };
  const failure = (await Promise.all([first, ...rest].map((one) => one.open()))).find(Boolean);
  if (failure !== undefined) {
    await close();
    throw failure;
  }
  const stores = [
    new RedisLockStore(first, target),
    ...rest.map((connection) => new RedisLockStore(connection, target)),
  ] as const;
  const erase = async (): Promise<void> => {
    data.forget();
    await Promise.all(stores.map((store) => store.erase()));
  };
  return {
    topology: { seeds: target.endpoints, independent: true },
    store: majorityStore(stores),
    erase,
    data,
    keys: [first, ...rest].map((connection) => new RedisKeyAccess(connection, target)),
    readContents: () => redisContents(target, [first, ...rest]),
    describe: () => describeServer(first),
    watchWrites: redisWatch([first, ...rest]),
    close,
  };
}
