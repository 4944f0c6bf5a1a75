/** Queries the sentinels or the cluster nodes of a target, without waiting long for silent ones. */
import { expectedError, TargetError, type FencepostError } from '../../../base/domain/errors.ts';
import { neverAborted, untilAborted } from '../../../base/domain/waiting.ts';
import { headStartMs, pollMembers } from '../../../base/platform/silent-members.ts';
import type { RedisConnectionOptions } from './session.ts';

/** Frozen hosts can silence most sentinels. A longer wait for a route would use up a lease. */
const minorityWaitMs = 2000;

/** Returns each server's reply or error, in order. */
export function pollServers<Server extends { readonly endpoint: string }, T>(
  servers: readonly Server[],
  query: (server: Server, signal: AbortSignal) => Promise<T>,
  { asApplication, connectTimeoutMs }: RedisConnectionOptions,
  signal: AbortSignal,
): Promise<(T | FencepostError)[]> {
  const poll = pollMembers<Server, T | FencepostError>(servers, {
    // A query can outlast its caller.
    query: (server) => query(server, neverAborted()).catch(expectedError),
    isAnswer: (result) => !(result instanceof Error),
    unanswered: ({ endpoint }) =>
      new TargetError(`${endpoint} did not answer in time`, {
        code: 'target-unreachable',
        definite: true,
      }),
    // A lock client only needs a route. Other callers also report which servers agree.
    graceMs: asApplication === true ? headStartMs : connectTimeoutMs / 2,
    minorityWaitMs: asApplication === true ? minorityWaitMs : undefined,
  });
  return untilAborted(poll, signal);
}
