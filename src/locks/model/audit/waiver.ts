/** Accepted findings, each with an owner and expiry date. Shown as waived, never hidden. */

export interface Excuse {
  readonly reason: string;
  readonly owner: string;
  /** The last valid date, in UTC: `2027-01-31`. */
  readonly expires: string;
}

export interface Waiver extends Excuse {
  /** Id of the check. */
  readonly id: string;
  /** Glob over targets as they are printed: `redis://10.0.0.*`. */
  readonly scope: string;
  /** `waivers.yaml:7`, for messages. */
  readonly place: string;
}
