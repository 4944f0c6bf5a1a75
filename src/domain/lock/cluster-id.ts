/**
 * The identity of a group of servers that has no id of its own (Redis Cluster, Redlock). Servers
 * fail, come back and are replaced while the group stays the same, so it is made of several
 * servers, and two ids tell the same group when they have a server in common.
 */

const separator = '.';
/** So many servers must go at once before the group looks like another one. */
const named = 4;

/** @param ids of the servers that are seen now: 40 hex digits each */
export function groupId(kind: 'nodes' | 'servers', ids: readonly string[]): string {
  const short = [...new Set(ids.map((id) => id.slice(0, 8)))].sort().slice(0, named);
  return `${kind}-${short.join(separator)}`;
}

/** Whether both tell the same server, cluster or group. Unknown equals unknown alone. */
export function isSameCluster(one: string | undefined, other: string | undefined): boolean {
  if (one === other) return true;
  const [left, right] = [membersOf(one), membersOf(other)];
  return left.kind === right.kind && left.ids.some((id) => right.ids.includes(id));
}

function membersOf(id: string | undefined): { kind: string; ids: readonly string[] } {
  const [, kind = '', ids = ''] = /^(nodes|servers)-(.+)$/.exec(id ?? '') ?? [];
  return { kind, ids: ids === '' ? [] : ids.split(separator) };
}
