/** The servers on which jobs are looked for. */
import { TargetError } from '../../../domain/errors.ts';
import { ClusterSender } from '../client/cluster-sender.ts';
import type { Cluster } from '../client/cluster.ts';
import type { RedisConnection, Sender } from '../client/connection.ts';

export interface JobServers {
  /** Routes a command to the server of its key. */
  sender(signal: AbortSignal): Promise<Sender>;
  /** Together they have every key. */
  primaries(signal: AbortSignal): Promise<readonly Sender[]>;
}

export function oneJobServer(connection: Sender): JobServers {
  return {
    sender: () => Promise.resolve(connection),
    primaries: () => Promise.resolve([connection]),
  };
}

export function clusterJobServers(cluster: Cluster): JobServers {
  const primaries = async (signal: AbortSignal): Promise<readonly RedisConnection[]> =>
    (await cluster.map(signal)).primaries.map(({ endpoint }) => cluster.at(endpoint));
  return {
    primaries,
    async sender(signal) {
      const [home] = await primaries(signal);
      if (home !== undefined) return new ClusterSender(cluster, home);
      throw new TargetError('no Cluster node has any slot assigned', { code: 'cluster-down' });
    },
  };
}
