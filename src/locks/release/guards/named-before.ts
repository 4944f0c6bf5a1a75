/** Part of G5: what is acted on must have been seen before, and is named by its token. */
import type { Guard, ReleaseRequest } from '../guard.ts';

/** The subject of the check, such as `the grant`. */
export interface Seen {
  readonly what: string;
  /** Its `expect` token as it is now. */
  readonly token: string;
}

/** Without `--expect`: on a terminal, outside production, the plan that was just shown is enough. */
export function namedBefore(
  name: string,
  { what, token }: Seen,
  { production, interactive }: ReleaseRequest,
): Guard {
  const base = { name, level: 'hard' } as const;
  if (interactive && production === undefined) {
    return { ...base, state: 'ok', text: `${what} of this plan, ${token}` };
  }
  const why = production === undefined ? 'without a terminal' : `${production} is production:`;
  return {
    ...base,
    state: 'refused',
    consent: true,
    text: `${why} ${what} must be specified with --expect`,
    remedy: `review the plan, then add --expect ${token}`,
  };
}
