/**
 * The servers of a Redlock as a whole: each must be a server of its own, or its vote counts twice.
 * `localhost` and `127.0.0.1` are two names and one server, so names prove nothing; the run id does.
 * Pure: the servers were asked before.
 */
import { groupId } from '../../../../domain/lock/cluster-id.ts';
import { FencepostError, UsageError } from '../../../../domain/errors.ts';
import { known, unknown, valueOf } from '../../../../domain/known.ts';
import type { LockSnapshot } from '../../../../domain/lock/lock.ts';
import type { ServerInfo } from '../../../../domain/lock/server-info.ts';

/** One that answered. */
export interface AnsweringServer {
  readonly endpoint: string;
  /** Random for each start of a server; undefined where the account may not read it. */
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
          definite: true,
        },
      );
    }
    seen.set(runId, endpoint);
  }
}

/** What is missing to the proof that they are different servers; undefined when nothing is. */
export function unprovenServers(servers: readonly AnsweringServer[]): string | undefined {
  const silent = servers.filter(({ runId }) => runId === undefined);
  if (silent.length === 0 || servers.length < 2) return undefined;
  const names = silent.map(({ endpoint }) => endpoint).join(', ');
  return `no run id from ${names}: two of the addresses may be one server that counts twice`;
}

/** The lock with what is not proven about the servers that were counted. */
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
 * What the servers answered, as of one target. Undefined when none did.
 * @throws {UsageError} as `refuseTwice`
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
  const unwritable = living.find(({ writable }) => !writable.can)?.writable;
  const offsets = living.flatMap(({ clockOffsetMs }) => valueOf(clockOffsetMs) ?? []);
  return {
    ...first,
    topology: known(`${total} independent servers, ${living.length} reachable`),
    clusterId:
      ids.length < servers.length
        ? unknown(unproven ?? 'INFO was refused', 'needs +info')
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
