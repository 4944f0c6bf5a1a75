/** Invariant verdicts, and how they combine. */

export type Verdict = 'held' | 'violated' | 'not-exercised' | 'inconclusive';

const rank: Readonly<Record<Verdict, number>> = {
  violated: 3,
  inconclusive: 2,
  'not-exercised': 1,
  held: 0,
};

/** violated > inconclusive > not exercised > held. Joining nothing is `not-exercised`, never a pass. */
export function joinVerdicts(verdicts: readonly Verdict[]): Verdict {
  return (
    verdicts.reduce<Verdict | undefined>(
      (worst, next) => (worst === undefined || rank[next] > rank[worst] ? next : worst),
      undefined,
    ) ?? 'not-exercised'
  );
}

/** The result of a checker. */
export interface CheckResult {
  /** Invariant name, e.g. `mutual-exclusion:service`. */
  readonly invariant: string;
  readonly lock?: string;
  readonly verdict: Verdict;
  /** Fewest events (by seq) that show the violation, in order. Empty unless violated. */
  readonly witness: readonly number[];
  /** How many times the history exercised the invariant. */
  readonly exercised: number;
  /** A one-sentence explanation. */
  readonly note: string;
  /** The first rows that violate an `sql` invariant. */
  readonly rows?: readonly Readonly<Record<string, string | null>>[] | undefined;
  /** The client events show nothing wrong, and the history has no observations that could decide. */
  readonly needsServerEvidence?: boolean;
}
