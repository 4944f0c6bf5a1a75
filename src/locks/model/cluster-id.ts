/**
 * Identifies a server group that has no ID of its own (Redis Cluster, Redlock). Members fail and
 * are replaced, so the ID lists several of them. Two IDs refer to the same group if they share a
 * member.
 */

const separator = '.';
/** This many servers must disappear at once for the group to appear different. */
const named = 4;

/** @param ids the IDs of the currently visible servers, 40 hex digits each */
export function groupId(kind: 'nodes' | 'servers', ids: readonly string[]): string {
  const short = [...new Set(ids.map((id) => id.slice(0, 8)))].sort().slice(0, named);
  return `${kind}-${short.join(separator)}`;
}

/** Whether both IDs refer to the same server, cluster or group. Unknown equals only unknown. */
export function isSameCluster(one: string | undefined, other: string | undefined): boolean {
  if (one === other) return true;
  const [left, right] = [membersOf(one), membersOf(other)];
  return left.kind === right.kind && left.ids.some((id) => right.ids.includes(id));
}

function membersOf(id: string | undefined): { kind: string; ids: readonly string[] } {
  const [, kind = '', ids = ''] = /^(nodes|servers)-(.+)$/.exec(id ?? '') ?? [];
  return { kind, ids: ids === '' ? [] : ids.split(separator) };
}
