/** Evidence: an observed fact with its source, its time, and what it proves. */

export interface Evidence {
  /** The observer, such as `/proc`, `proxy` or `redis TIME`. Never the fault injector. */
  readonly source: string;
  /** Monotonic nanoseconds since the run began; undefined outside runs. */
  readonly atNs?: bigint;
  /** A human-readable description. */
  readonly fact: string;
  /** What it proves, e.g. `worker A was stopped`. */
  readonly proves: string;
  /** Whether the fact supports the claim. Contrary evidence is kept and marked false. */
  readonly holds: boolean;
}
