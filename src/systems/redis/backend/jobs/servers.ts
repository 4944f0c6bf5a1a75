/** The servers on which jobs are looked for. */
import { TargetError } from '../../../../base/domain/errors.ts';
import { readServerFacts } from '../server-view.ts';
import { ClusterSender } from '../../client/cluster-sender.ts';
import type { Cluster } from '../../client/cluster.ts';
import type { RedisConnection, Sender } from '../../client/connection.ts';

export interface JobServers {
  /** Routes a command to the server of its key. */
  sender(signal: AbortSignal): Promise<Sender>;
  /** Together they have every key. @throws {TargetError} if some keys are on other servers */
  primaries(signal: AbortSignal): Promise<readonly Sender[]>;
}

export function oneJobServer(connection: RedisConnection): JobServers {
  return {
    sender: () => Promise.resolve(connection),
    async primaries(signal) {
      const { mode } = await readServerFacts(connection, { signal });
      if (mode !== 'cluster') return [connection];
      throw new TargetError(
        `this is one node of a cluster: use redis+cluster://${connection.endpoint}`,
        { code: 'cluster-node' },
      );
    },
  };
}

export function clusterJobServers(cluster: Cluster): JobServers {
  const primaries = async (signal: AbortSignal): Promise<readonly RedisConnection[]> =>
    (await cluster.map(signal)).primaries.map(({ endpoint }) => cluster.at(endpoint));
  return {
    async primaries(signal) {
      const { health } = await cluster.map(signal);
      if (!health.can) throw new TargetError(health.reason, { code: 'cluster-down' });
      return primaries(signal);
    },
    async sender(signal) {
      const [home] = await primaries(signal);
      if (home !== undefined) return new ClusterSender(cluster, home);
      throw new TargetError('no Cluster node has any slot assigned', { code: 'cluster-down' });
    },
  };
}
