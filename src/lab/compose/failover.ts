/** Recognizes a deployment that can never replace a lost primary by itself. */
import type { ServerAnswer } from './support.ts';

/** With fewer, the voters that remain after the loss of one are no majority. */
const minVoters = 3;

/** Undefined unless the servers' own answers rule a failover out. */
export function whyNoFailover(servers: readonly ServerAnswer[]): string | undefined {
  const sentinels = servers.filter(({ role }) => role === 'sentinel');
  const replicas = servers.filter(({ follows }) => follows === true);
  // Without a replica, no fault waits for a failover.
  if (replicas.length === 0) return undefined;
  const initiators = sentinels.length > 0 ? sentinels : replicas;
  if (initiators.every(({ failoverObstacle }) => failoverObstacle !== undefined))
    return initiators[0]?.failoverObstacle;
  const voters = servers.filter(({ votes }) => votes === true).length;
  return voters > 0 && voters < minVoters
    ? `The cluster can never fail over, because that takes ${minVoters} voting servers and the file starts only ${voters}`
    : undefined;
}
