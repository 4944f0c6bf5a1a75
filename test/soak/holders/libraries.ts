/** Starts holders of eight libraries, and logs what each one sends to its server. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import type { Lab } from '../../../src/chaos/lab/lab.ts';
import {
  redissonCommand,
  redissonVersions,
  startJvm,
  type Jvm,
} from '../../contract/locks/real-clients/jvm.ts';
import { drivers } from '../../contract/locks/release-contract/drivers.ts';
import { getOrInsert } from '../../../src/base/domain/get-or-insert.ts';
import type { ClientCommand } from '../../contract/locks/real-clients/client-program.ts';

export interface Library {
  readonly id: string;
  readonly system: 'redis' | 'etcd' | 'zookeeper';
  readonly driver: keyof typeof drivers;
  readonly kind: string;
  /** The application has to renew the lease. */
  readonly isRenewedByCaller?: true;
  readonly hasQueue?: true;
}

export const libraries: readonly Library[] = [
  { id: 'redis-py', system: 'redis', driver: 'python', kind: 'redis-py', isRenewedByCaller: true },
  { id: 'node-redlock', system: 'redis', driver: 'node', kind: 'redlock', isRenewedByCaller: true },
  { id: 'redsync', system: 'redis', driver: 'go', kind: 'redsync', isRenewedByCaller: true },
  { id: 'redisson', system: 'redis', driver: 'redisson', kind: 'lock' },
  { id: 'go-mutex', system: 'etcd', driver: 'go', kind: 'mutex', hasQueue: true },
  { id: 'etcd3', system: 'etcd', driver: 'node', kind: 'etcd3' },
  { id: 'curator', system: 'zookeeper', driver: 'java', kind: 'mutex', hasQueue: true },
  { id: 'kazoo', system: 'zookeeper', driver: 'python', kind: 'kazoo-lock', hasQueue: true },
];

export interface LoggedClient extends Jvm {
  /** When it sent a request that takes or renews a lease. Most libraries do not report their renewals. */
  sentMs(name: string): readonly number[];
}

interface SentRequest {
  readonly atMs: number;
  readonly text: string;
  readonly connection: Socket;
}

/** Redis renews a lock by its name. ZooKeeper renews a session, and a client may have one for each lock. */
function requestsFor(name: string, system: Library['system'], sent: readonly SentRequest[]) {
  if (system === 'etcd') return sent;
  const named = sent.filter(({ text }) => text.includes(name));
  if (system === 'redis') return named;
  return sent.filter(({ connection }) => named.some((one) => one.connection === connection));
}

const installed = new Map<Library['driver'], Promise<ClientCommand>>();

export async function startClient(
  { driver, system }: Library,
  lab: Lab,
  leaseMs: number,
): Promise<LoggedClient> {
  const sent: SentRequest[] = [];
  const relay = createServer((client) => {
    const server = connect(lab.servers[0]?.port ?? 0, '127.0.0.1');
    client.on('data', (bytes) => {
      sent.push({ atMs: Date.now(), text: bytes.toString(), connection: client });
    });
    client.on('error', () => server.destroy()).pipe(server);
    server.on('error', () => client.destroy()).pipe(client);
  });
  await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = relay.address() as AddressInfo;
  const command = await (driver === 'redisson'
    ? redissonCommand(redissonVersions[0], lab, leaseMs)
    : getOrInsert(installed, driver, async () => drivers[driver](lab)));
  // The last argument of every driver is the address of its server.
  const client = await startJvm({ ...command, args: command.args.with(-1, `127.0.0.1:${port}`) });
  return {
    ...client,
    sentMs: (name) => requestsFor(name, system, sent).map(({ atMs }) => atMs),
    async kill() {
      await client.kill();
      relay.close();
    },
  };
}
