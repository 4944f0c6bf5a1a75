/** Which member answers, and what it is in its cluster. */
import { known, unknown, type Known } from '../../../domain/known.ts';
import type { ServerView } from '../../../domain/lock/lock.ts';
import { FencepostError } from '../../../domain/errors.ts';
import type { EtcdLink } from '../client/connection.ts';
import { leaseCall, statusCall } from '../client/calls.ts';
import type { SnapshotContext } from './snapshot.ts';

/** Asks the member in use for its status. @throws {FencepostError} when none can be used */
export async function readContext(link: EtcdLink, signal: AbortSignal): Promise<SnapshotContext> {
  try {
    const { answer, leader } = await link.ask(statusCall, undefined, { signal });
    const { clusterId, memberId } = answer;
    return { clusterId, server: view(link, known(leader === memberId ? 'leader' : 'follower')) };
  } catch (error) {
    if (!(error instanceof FencepostError) || error.code !== 'permission-denied') throw error;
    const role = unknown(
      'this account may not ask for the status of a member',
      'grant the root role, or ask with another account',
    );
    return { clusterId: await clusterIdBesides(link, signal), server: view(link, role) };
  }
}

/** The answer to anything carries the cluster id. */
async function clusterIdBesides(link: EtcdLink, signal: AbortSignal): Promise<string> {
  return (await link.ask(leaseCall, { id: 1n, keys: false }, { signal })).answer.clusterId;
}

function view(link: EtcdLink, role: Known<string>): ServerView {
  return { endpoint: link.member, role };
}
