/** The parsed options that `run` and `test` share. */
import type { Shard } from '../../chaos/model/shard.ts';
import type { RunFormat } from '../output.ts';
import type { ComposeOptions, IsolationOptions } from '../shared-options.ts';
import type { TargetOptions } from '../target-options.ts';

export interface ChaosOptions extends TargetOptions, ComposeOptions, IsolationOptions {
  readonly lab?: true;
  readonly out: string;
  readonly junit?: string;
  readonly summary?: string;
  readonly list?: true;
  readonly shard?: Shard;
  readonly failFast?: true;
  readonly maxPoints?: number;
  readonly maxPairs?: number;
  /** Milliseconds. */
  readonly deadline?: number;
  /** Faults that may act on the servers of a target. */
  readonly allow?: readonly string[];
  /** `GUARD=REASON`. */
  readonly override?: readonly string[];
  /** `NAME` or `NAME/DATABASE`. */
  readonly allowWrites?: readonly string[];
  readonly dryRun?: true;
  readonly output: RunFormat;
}
