/** The primaries that a watch follows, and how it notices a failover. */
import { TargetError } from '../../../../base/domain/errors.ts';
import { displayEndpoint } from '../../../../base/domain/target.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { ClusterNode } from '../../client/cluster-map.ts';
import type { Cluster } from '../../client/cluster.ts';
import type { RedisConnection } from '../../client/connection.ts';
import { stillPrimary } from '../../client/sentinel-view.ts';
import type { Sentinels } from '../../client/sentinel.ts';
import type { ListContext } from '../list.ts';

export interface Primaries {
  /** Undefined on a Cluster. */
  readonly only: RedisConnection | undefined;
  discover(signal: AbortSignal): Promise<readonly RedisConnection[]>;
  /** @throws {TargetError} if the discovered servers are no longer the primaries */
  confirm(signal: AbortSignal): Promise<void>;
  ownerOf(key: Text, signal: AbortSignal): Promise<RedisConnection>;
  readonly contextOf: (primary: RedisConnection, signal: AbortSignal) => ListContext;
}

export function onePrimary(
  connection: RedisConnection,
  contextOf: (signal: AbortSignal) => ListContext,
  sentinels: Sentinels | undefined,
): Primaries {
  let primary: string | undefined;
  return {
    only: connection,
    async discover(signal) {
      if (sentinels === undefined) return [connection];
      const before = primary ?? connection.endpoint;
      primary = displayEndpoint((await sentinels.view(signal)).primary);
      // A replaced primary keeps answering until the sentinels reconfigure it.
      if (primary !== before) connection.disconnect();
      return [connection];
    },
    async confirm(signal) {
      if (sentinels === undefined || primary === undefined) return;
      const still = stillPrimary(await sentinels.view(signal), primary);
      if (!still.can) throw new TargetError(still.reason, { code: 'target-unreachable' });
    },
    ownerOf: () => Promise.resolve(connection),
    contextOf: (_primary, signal) => contextOf(signal),
  };
}

export function clusterPrimaries(cluster: Cluster, contextOf: Primaries['contextOf']): Primaries {
  let primaries: readonly ClusterNode[] = [];
  let turn = 0;
  return {
    only: undefined,
    async discover(signal) {
      ({ primaries } = await cluster.refresh(signal));
      return primaries.map(({ endpoint }) => cluster.at(endpoint));
    },
    // Queries one node in turn. Refreshing the shared map would hold up reads while a seed is down.
    async confirm(signal) {
      turn += 1;
      const node = primaries[turn % primaries.length];
      const map = node && (await cluster.mapOf(node.endpoint, signal));
      if (map !== undefined && idsOf(map.primaries) === idsOf(primaries)) return;
      throw new TargetError('the primaries of the cluster changed', { code: 'target-unreachable' });
    },
    ownerOf: (key, signal) => cluster.ownerOf(key, signal),
    contextOf,
  };
}

function idsOf(nodes: readonly ClusterNode[]): string {
  return nodes
    .map(({ id }) => id)
    .sort()
    .join();
}
