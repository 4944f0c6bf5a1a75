/** What a stopped instance has written, and not yet committed. */
import type { RecordedRequest } from '../record/trial.ts';
import type { InstanceState } from './state.ts';

/**
 * Whether it has changed or locked a row of the lease table in a transaction that is still open. The lease can
 * expire meanwhile, but no other instance can take that row: it must wait for it, or skip it.
 */
export function locksLeaseRow({ requests }: InstanceState): boolean {
  const sent = requests.filter(({ sql, sentMs }) => sql !== undefined && sentMs !== undefined);
  const isOpen = (request: RecordedRequest, at: number): boolean =>
    sent.slice(at).every((one) => one.connection !== request.connection || leavesOpen(one));
  return sent.some((one, at) => one.contests === true && locksRows(one) && isOpen(one, at));
}

function locksRows({ anyPoint, reply }: RecordedRequest): boolean {
  return anyPoint?.writes === true && reply?.status !== 'rejected';
}

function leavesOpen({ inTransaction, hadCommitHeld, reply }: RecordedRequest): boolean {
  return inTransaction === true || (hadCommitHeld === true && reply === undefined);
}
