/** Guards for the server's identity, role and health, and the account's permissions. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { ActionInput, Guard, GuardInput } from '../guard.ts';

/** Displays the server's identity, which is compared again just before the write. */
export function rightCluster({ probe, detail }: ActionInput): Guard {
  const base = { name: 'right-cluster', level: 'hard' } as const;
  const id = probe.clusterId;
  // In a cluster, use the lock's own node, not the probed one.
  const { endpoint } = detail.server;
  if (id.kind === 'unknown') {
    return {
      name: 'right-cluster',
      level: 'soft',
      state: 'unknown',
      text: `cannot identify the server ${endpoint}: ${id.reason}`,
      remedy: id.remedy ?? 'confirm that this is the intended server',
    };
  }
  return { ...base, state: 'ok', text: `${endpoint}, id ${id.value}` };
}

/** A replica or a member without a leader must not be written to. */
export function writableSide({ probe, detail }: ActionInput): Guard {
  const base = { name: 'writable-side', level: 'hard' } as const;
  if (detail.server.replicaOf !== undefined) {
    const { primary } = detail.server.replicaOf;
    return {
      ...base,
      state: 'refused',
      text: `this is a replica of ${primary}`,
      remedy: `release on the primary: change the address in --target to ${primary}`,
    };
  }
  if (!probe.writable.can) {
    return { ...base, state: 'refused', text: probe.writable.reason, ...remedyOf(probe.writable) };
  }
  const { role } = probe.server;
  return role.kind === 'unknown'
    ? {
        name: 'writable-side',
        level: 'soft',
        state: 'unknown',
        text: `cannot determine whether this server is the primary: ${role.reason}`,
        remedy: role.remedy ?? 'make sure that this is the primary',
      }
    : { ...base, state: 'ok', text: `${role.value}: accepts writes` };
}

export function clusterHealthy({ probe }: ActionInput): Guard {
  const base = { name: 'cluster-healthy', level: 'soft' } as const;
  const health = probe.healthy;
  if (health.kind === 'unknown') {
    return {
      ...base,
      state: 'unknown',
      text: `cannot determine whether the cluster is healthy: ${health.reason}`,
      remedy: health.remedy ?? 'confirm that no failover is in progress',
    };
  }
  return health.value.can
    ? { ...base, state: 'ok', text: 'no failover in progress' }
    : { ...base, state: 'refused', text: health.value.reason, ...remedyOf(health.value) };
}

/** Checks the permissions that can be determined in advance. */
export function accountMayRelease({ probe, request }: GuardInput): Guard {
  const base = { name: 'account-may-release', level: 'hard' } as const;
  const wanted = [probe.capabilities.release];
  if (request.holdMs !== undefined) wanted.push(probe.capabilities.hold);
  if (request.endSession) wanted.push(probe.capabilities.endSession);
  for (const ability of wanted) {
    if (!ability.can) {
      return { ...base, state: 'refused', text: ability.reason, ...remedyOf(ability) };
    }
  }
  return { ...base, state: 'ok', text: 'this account has permission to release the lock' };
}

/** Larger clock offsets produce a warning. The measurement error is half a round trip. */
const clockSlackMs = 2_000;

/** Informational, because every deadline uses the monotonic clock or the server's clock. */
export function clockUnused({ probe }: GuardInput): Guard {
  const base = { name: 'clock', level: 'info' } as const;
  const offsetMs = valueOf(probe.clockOffsetMs);
  if (offsetMs === undefined || Math.abs(offsetMs) < clockSlackMs) {
    return { ...base, state: 'ok', text: 'no check depends on the local clock' };
  }
  const side = offsetMs > 0 ? 'behind' : 'ahead of';
  return {
    ...base,
    state: 'warn',
    text: `the clock of this machine is ${formatDuration(Math.abs(offsetMs))} ${side} the server's: this affects only log timestamps`,
  };
}

function remedyOf(fact: { readonly remedy?: string }): { readonly remedy?: string } {
  return fact.remedy === undefined ? {} : { remedy: fact.remedy };
}
