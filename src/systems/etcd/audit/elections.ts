/** Estimates the leader changes that an upgrade or a chaos test explains, from the members' metrics. */
import { valueOf } from '../../../base/domain/known.ts';
import type { EtcdFacts } from './facts.ts';

type Samples = ReadonlyMap<string, number>;

export const startMetric = 'process_start_time_seconds';

/**
 * At most this many of the changes that a member saw came from a leadership transfer, or from the
 * loss of a peer that has started since. The member that started last has no such peer, so it still
 * counts the elections that a bad network causes.
 */
export function explainedChanges(own: Samples, { members }: EtcdFacts): number {
  let explained = 0;
  for (const peer of members.flatMap(({ metrics }) => valueOf(metrics) ?? [])) {
    explained += total(
      peer,
      'grpc_server_handled_total',
      'grpc_code="OK"',
      'grpc_method="MoveLeader"',
    );
    const id = serverId(peer);
    if (id !== undefined && (peer.get(startMetric) ?? 0) > (own.get(startMetric) ?? Infinity))
      explained += total(own, 'etcd_network_disconnected_peers_total', `Remote="${id}"`);
  }
  return explained;
}

function total(samples: Samples, name: string, ...labels: readonly string[]): number {
  return [...samples]
    .filter(([key]) => key.startsWith(`${name}{`) && labels.every((label) => key.includes(label)))
    .reduce((sum, [, value]) => sum + value, 0);
}

function serverId(samples: Samples): string | undefined {
  return [...samples.keys()].find((key) => key.startsWith('etcd_server_id{'))?.split('"')[1];
}
