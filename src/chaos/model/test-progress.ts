/** What a test was asked to run, and how far it got. `chaos/result` judges its trials against this. */
import type { AppFaultName } from './app-faults.ts';
import type { OperationPair } from './operation-pairs.ts';

/** A test has one part for each combination of operations, or else a single one. */
export interface PartProgress {
  /** Its name under `operations` in the report, such as `pay/refund`. */
  readonly combination?: string | undefined;
  /** Equal to that of its trials. */
  readonly operations?: OperationPair | undefined;
  readonly faults: readonly AppFaultName[];
  /** Those with trials or checks left when the test ended. Undefined if an older shard does not say. */
  readonly unfinishedFaults: readonly AppFaultName[] | undefined;
}

export interface TestProgress {
  readonly namedFaults: readonly AppFaultName[];
  /** The user selected no faults. */
  readonly isDefault: boolean;
  /** The faults of which a limit has left out orderings. */
  readonly limitedFaults: readonly AppFaultName[];
  /** The situations that had no real pause, because the lease is long or unknown, and the file has no `app.maxPause`. */
  readonly untimedFaults?: readonly AppFaultName[] | undefined;
  /** The file has `lock.mustRenew`, and the selected faults include the one that checks it. */
  readonly mustRenew?: true | undefined;
  /** The `serial` invariants, if no other kind checks the data. */
  readonly serialOnly: readonly {
    readonly name: string;
    readonly under: readonly AppFaultName[];
  }[];
  readonly parts: readonly PartProgress[];
  /** The IDs of the selected trials, of any shard, whose points do not depend on timing. */
  readonly expectedTrials: readonly string[];
  /** Pairs that were over the limit, or did not run. A fault can have several entries. */
  readonly untestedPairs: readonly { readonly fault: AppFaultName; readonly count: number }[];
}

/** What the application file asked for. */
export interface TestScope {
  /** The operations by name, or the requests of the triggers. */
  readonly operations: readonly string[];
  /** `two`: the file has a second caller, or another trigger for B. */
  readonly callers: 'one' | 'two';
  /** What `serial` does not compare. */
  readonly ignored: readonly string[];
  /** The names of the `no-errors` invariants. Absent in older reports. */
  readonly errorInvariants?: readonly string[] | undefined;
}

export interface EquivalentTrials {
  /** Includes pairs. */
  readonly count: number;
  /** The IDs of those among `planned`. */
  readonly points: readonly string[];
}
