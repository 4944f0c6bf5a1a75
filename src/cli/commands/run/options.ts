/** The parsed options of `run`. */
import type { RunFormat } from '../../output.ts';
import type { TargetOptions } from '../../target-options.ts';
import type { Shard } from '../../../domain/run/shard.ts';
import type { ComposeOptions } from '../../shared-options.ts';

export interface RunOptions extends TargetOptions, ComposeOptions {
  readonly lab?: true;
  readonly matrix?: string;
  readonly seed?: string;
  readonly repeat: number;
  readonly varySeed?: true;
  readonly out: string;
  readonly junit?: string;
  readonly summary?: string;
  readonly list?: true;
  readonly workerSchema?: true;
  readonly filter?: string;
  readonly shard?: Shard;
  readonly failFast?: true;
  /** Milliseconds. */
  readonly deadline?: number;
  readonly resource?: string;
  /** Faults that may act on the servers of a target. */
  readonly allow?: readonly string[];
  /** `GUARD=REASON`. */
  readonly override?: readonly string[];
  /** `NAME` or `NAME/DATABASE`. */
  readonly allowWrites?: readonly string[];
  readonly controls: boolean;
  readonly plan?: string;
  readonly shrink?: true;
  readonly dryRun?: true;
  readonly output: RunFormat;
}
