/**
 * Checks that Redlock servers are distinct, so that none votes twice. It compares run IDs, because
 * names such as `localhost` and `127.0.0.1` can be aliases. Pure.
 */
import { groupId } from '../../../../locks/model/cluster-id.ts';
import { FencepostError, UsageError } from '../../../../base/domain/errors.ts';
import { known, unknown, valueOf } from '../../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import type { ServerInfo } from '../../../../locks/model/server-info.ts';
import type { SnapshotContext } from '../snapshot.ts';

export interface AnsweringServer {
  readonly endpoint: string;
  /** Changes on every server start. Undefined if the account cannot read it. */
  readonly runId: string | undefined;
}

/** @throws {UsageError} `one-server-twice` when two of the addresses reach the same server */
export function refuseTwice(display: string, servers: readonly AnsweringServer[]): void {
  const seen = new Map<string, string>();
  for (const { endpoint, runId } of servers) {
    if (runId === undefined) continue;
    const before = seen.get(runId);
    if (before !== undefined) {
      throw new UsageError(
        `${before} and ${endpoint} of ${display} are the same server (run id ${runId.slice(0, 8)}…): its vote would count twice`,
        {
          code: 'one-server-twice',
          hint: 'list each server once, by one of its addresses',
        },
      );
    }
    seen.set(runId, endpoint);
  }
}

/** Returns a warning if the servers cannot be shown to be distinct. */
export function unprovenServers(servers: readonly AnsweringServer[]): string | undefined {
  const silent = servers.filter(({ runId }) => runId === undefined);
  if (silent.length === 0 || servers.length < 2) return undefined;
  const names = silent.map(({ endpoint }) => endpoint).join(', ');
  return `${names} did not report a run ID, so fencepost cannot check that each address is a different server`;
}

/** Adds the warning of `unprovenServers` to a lock. */
export function withUnproven(
  lock: LockSnapshot,
  servers: readonly AnsweringServer[],
): LockSnapshot {
  const text = unprovenServers(servers);
  if (text === undefined) return lock;
  return {
    ...lock,
    notes: [...lock.notes, { code: 'unproven-servers', severity: 'warn', text }],
    server: { ...lock.server, doubts: [...(lock.server.doubts ?? []), text] },
  };
}

/**
 * Merges the servers' probes. Returns undefined if none replied.
 * @throws {UsageError} `one-server-twice`
 */
export function mergeServerInfo(
  display: string,
  endpoints: readonly string[],
  probes: readonly (ServerInfo | FencepostError)[],
): ServerInfo | undefined {
  const living = probes.flatMap((one) => (one instanceof FencepostError ? [] : [one]));
  const [first] = living;
  if (first === undefined) return undefined;
  const total = endpoints.length;
  const down = probes.flatMap((one) => (one instanceof FencepostError ? [one.message] : []));
  const servers = living.map(({ clusterId, server }) => ({
    endpoint: server.endpoint,
    runId: valueOf(clusterId),
  }));
  refuseTwice(display, servers);
  const unproven = unprovenServers(servers);
  const ids = servers.flatMap(({ runId }) => runId ?? []);
  const noId = living.map(({ clusterId }) => clusterId).find((id) => id.kind === 'unknown');
  const unwritable = living.find(({ writable }) => !writable.can)?.writable;
  const offsets = living.flatMap(({ clockOffsetMs }) => valueOf(clockOffsetMs) ?? []);
  return {
    ...first,
    topology: known(`${total} independent servers, ${living.length} reachable`),
    clusterId:
      noId !== undefined
        ? unknown(unproven ?? noId.reason, noId.remedy)
        : known(groupId('servers', ids)),
    server: {
      ...first.server,
      endpoint: endpoints.join(','),
      doubts: [...down, ...(unproven === undefined ? [] : [unproven])],
    },
    writable: unwritable ?? first.writable,
    healthy: known(
      down.length === 0
        ? { can: true }
        : { can: false, reason: `${down.length} of ${total} servers: ${down[0] ?? ''}` },
    ),
    clockOffsetMs:
      offsets.length === 0
        ? first.clockOffsetMs
        : known(offsets.reduce((max, one) => (Math.abs(one) > Math.abs(max) ? one : max))),
  };
}

export function answering(
  contexts: readonly (SnapshotContext | FencepostError)[],
): AnsweringServer[] {
  return contexts.flatMap((one) =>
    one instanceof FencepostError ? [] : [{ endpoint: one.server.endpoint, runId: one.runId }],
  );
}
