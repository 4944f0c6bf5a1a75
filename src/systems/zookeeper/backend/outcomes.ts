/** Results of an unsuccessful release, with the server's reply. */
import type { FencepostError } from '../../../domain/errors.ts';
import type { ReleaseResult } from '../../../domain/lock/release.ts';

export const nothingSent = 'nothing was sent';

export type RefusedRelease = ReleaseResult & { readonly outcome: 'refused' };

/** A refused release, which deleted nothing. */
export function refusal(reason: string, { remedy }: { readonly remedy?: string }): RefusedRelease {
  return {
    outcome: 'refused',
    reason,
    ...(remedy === undefined ? {} : { remedy }),
    reply: nothingSent,
    fenceRaisedTo: undefined,
  };
}

export function gone(reply: string): ReleaseResult {
  return { outcome: 'already-gone', reply, fenceRaisedTo: undefined };
}

export function changed(now: string, reply: string): ReleaseResult {
  return { outcome: 'changed-hands', now, reply, fenceRaisedTo: undefined };
}

/** A release that may or may not have taken effect. */
export function lost(reason: string, error: FencepostError): ReleaseResult {
  return { outcome: 'unknown', reason, reply: error.message, fenceRaisedTo: undefined };
}
