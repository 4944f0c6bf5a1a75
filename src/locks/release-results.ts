/** The results of a release that did not succeed. `reply` is the server's, in words. */
import type { ReleaseResult } from './model/release.ts';
import { maskSecrets } from './owner-secrets.ts';

export const noRequestSent = 'nothing was sent';

export type RefusedRelease = ReleaseResult & { readonly outcome: 'refused' };

/** A release that deleted nothing. */
export function refusedRelease(
  reason: string,
  remedy?: string,
  reply = noRequestSent,
): RefusedRelease {
  return {
    outcome: 'refused',
    reason,
    ...(remedy === undefined ? {} : { remedy }),
    reply,
    fenceRaisedTo: undefined,
  };
}

/** The record is the planned one, but its lease is not. */
export function leaseChanged(reply: string): RefusedRelease {
  return refusedRelease(
    'the lease was extended or replaced after the plan was made, so the holder may be alive',
    'let the holder finish, or stop its process and run the release again',
    reply,
  );
}

export function alreadyGone(reply: string): ReleaseResult {
  return { outcome: 'already-gone', reply, fenceRaisedTo: undefined };
}

export function holderChanged(now: string, reply: string): ReleaseResult {
  return { outcome: 'changed-hands', now: maskSecrets(now), reply, fenceRaisedTo: undefined };
}

/** The value differs from the planned one, but shows no new holder. */
export function countRose(now: string, remedy: string, reply: string): ReleaseResult {
  return { outcome: 'changed-hands', now, isCount: true, remedy, reply, fenceRaisedTo: undefined };
}

/** A release that may or may not have taken effect. */
export function unknownRelease(reason: string, reply: string): ReleaseResult {
  return { outcome: 'unknown', reason, reply, fenceRaisedTo: undefined };
}
