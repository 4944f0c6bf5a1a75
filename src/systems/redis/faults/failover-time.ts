/** How long Sentinel and Cluster take to replace a primary that has fallen silent. */
import type { Member } from '../../../chaos/protocol/cluster-access.ts';
import type { Target } from '../../../base/domain/target.ts';
import { settingOf } from '../client/setting.ts';
import { withServer, type DataServer } from './redis-servers.ts';
import { isAnyTilted, sentinelDetectionMs } from './sentinels.ts';

/** An election takes up to this long once the primary is known to be down. */
export const electionMs = 8000;
/** In TILT mode, a sentinel watches the servers, but does not act. */
const tiltMs = 30_000;
const defaultNodeTimeoutMs = 15_000;

export async function nodeTimeoutMs(connection: DataServer['connection']): Promise<number> {
  return Number((await settingOf(connection, 'cluster-node-timeout')) ?? defaultNodeTimeoutMs);
}

/** Undefined for a topology without elections. */
export async function longestFailoverMs(
  target: Target,
  [member]: readonly Member[],
): Promise<number | undefined> {
  if (target.kind === 'redis-sentinel') {
    const idleMs = (await isAnyTilted(target)) ? tiltMs : 0;
    // A sentinel that was frozen with its replica first has to reach the others again.
    return Math.max(await sentinelDetectionMs(target), idleMs) + 2 * electionMs;
  }
  if (target.kind !== 'redis-cluster' || member === undefined) return undefined;
  // Nodes ping each other twice within the timeout: once to begin the wait, and once to spread its result.
  return 2 * (await withServer(target, member.endpoint, nodeTimeoutMs)) + electionMs;
}
