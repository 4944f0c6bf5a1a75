/** Names and event numbers of grants and operations, for notes and witnesses. */
import type { HistoryGrant, Operation } from './history.ts';

/** Event number of the completion, or of the invocation if there is no completion. */
export function lastSeq(operation: Operation): number {
  return operation.complete?.seq ?? operation.invoke.seq;
}

/** Invocation and completion. */
export function bothSeqs(operation: Operation): number[] {
  return [operation.invoke.seq, lastSeq(operation)];
}

/** The minimal evidence that `grant` outlasted its first lease: its reply and last renewal. */
export function holdSeqs(grant: HistoryGrant): number[] {
  const renewal = grant.renewals.at(-1);
  return [lastSeq(grant.proof), ...(renewal === undefined ? [] : [lastSeq(renewal)])];
}

/** `A (fence 41)`, or `A`. */
export function grantName(grant: HistoryGrant): string {
  return grant.fence === undefined ? grant.worker : `${grant.worker} (fence ${grant.fence})`;
}
