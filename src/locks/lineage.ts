/** Recognizes a cluster under another address, and after a failover. */
import { valueOf } from '../base/domain/known.ts';
import { isSameCluster } from './model/cluster-id.ts';
import type { Backend } from './backend.ts';

export interface ClusterIdentity {
  /** The target URL without secrets. */
  readonly target: string;
  /** See `Backend.lineage`. */
  readonly lineage: readonly string[];
}

export async function identifyCluster(
  backend: Backend,
  signal: AbortSignal,
): Promise<ClusterIdentity> {
  const target = backend.display;
  if (backend.lineage !== undefined) return { target, lineage: await backend.lineage(signal) };
  const id = valueOf((await backend.probe(signal)).clusterId);
  return { target, lineage: id === undefined ? [] : [id] };
}

/** The address decides only if a server did not identify itself. */
export function isSameLineage(one: ClusterIdentity, other: ClusterIdentity): boolean {
  if (one.lineage.length === 0 || other.lineage.length === 0)
    return isSameTarget(one.target, other.target);
  return (
    databaseOf(one.target) === databaseOf(other.target) &&
    one.lineage.some((id) => other.lineage.some((otherId) => isSameCluster(id, otherId)))
  );
}

/** Whether two `displayTarget` strings name the same servers, ignoring the account. */
export function isSameTarget(one: string, other: string): boolean {
  return withoutAccount(one) === withoutAccount(other);
}

export function withoutAccount(target: string): string {
  return target.replace(/:\/\/[^/@]*@/, '://');
}

/** The numbered databases of a Redis server share its IDs. */
function databaseOf(target: string): number {
  return Number(/[^/]\/(\d+)$/.exec(target)?.[1] ?? 0);
}
