/** Requires the operator to identify the inspected state by its `--expect` token. */
import type { Guard, ReleaseRequest } from '../guard.ts';

/** The subject of the check, such as `the grant`. */
export interface Seen {
  readonly what: string;
  /** Its current `expect` token. */
  readonly token: string;
}

/** Handles a missing `--expect`. On a terminal outside production, the displayed plan is enough. */
export function namedBefore(
  name: string,
  { what, token }: Seen,
  { production, interactive }: ReleaseRequest,
): Guard {
  const base = { name, level: 'hard' } as const;
  if (interactive && production === undefined) {
    return { ...base, state: 'ok', text: `${what} of this plan, ${token}` };
  }
  const why = production === undefined ? 'without a terminal,' : `${production} is production:`;
  return {
    ...base,
    state: 'refused',
    consent: true,
    text: `${why} --expect must identify ${what} that you inspected`,
    remedy: `review the plan, then add --expect ${token}`,
  };
}
