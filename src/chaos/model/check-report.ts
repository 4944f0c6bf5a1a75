/** The result of `fencepost check`, which checks histories offline. Plain JSON data. */
import type { CheckResult, Verdict } from './verdict.ts';

export interface JudgedResult extends CheckResult {
  /** The witness events as readable lines. */
  readonly witnessLines: readonly string[];
  /** The invariant was requested by name, so it must be exercised to pass. */
  readonly named: boolean;
}

export interface JudgedHistory {
  /** For a merged history, the file names joined by ` + `. */
  readonly file: string;
  readonly files?: readonly string[];
  readonly events: number;
  readonly locks: number;
  /** Defaults and assumptions applied while reading. */
  readonly notes: readonly string[];
  readonly results: readonly JudgedResult[];
  /** The verdict of the whole history; `not-exercised` if no invariant was exercised. */
  readonly verdict: Verdict;
}
