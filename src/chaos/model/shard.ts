/** A shard is the part of a run or test that one job of a CI matrix executes. */

export interface Shard {
  /** From 1 to `count`. */
  readonly index: number;
  readonly count: number;
}

/** What a shard's report stores for the merge. */
export interface ShardRecord<Unit> extends Shard {
  /** A digest of the inputs. It is equal in all shards of one run. */
  readonly fingerprint: string;
  /** The work of all shards, as this shard saw it. */
  readonly planned: readonly Unit[];
}

export interface ShardProblem {
  readonly code: 'shard-missing' | 'shard-duplicated' | 'shard-mismatched';
  readonly message: string;
  readonly hint: string;
}

/** Present in a report that was merged from shards. */
export interface Merge {
  /** When the last shard started. The report's `startedAt` is that of the first. */
  readonly lastStartedAt: string;
  readonly shards: readonly (Shard & { readonly runId: string })[];
  readonly problems: readonly ShardProblem[];
}

export interface Sharded<Unit = unknown> {
  readonly shard?: ShardRecord<Unit> | undefined;
  readonly merged?: Merge | undefined;
}

export function shardName({ index, count }: Shard): string {
  return `${index}/${count}`;
}

/** The field that a summary line gets, if any. */
export function shardSummary({ shard, merged }: Sharded): readonly string[] {
  if (shard !== undefined) return [`shard ${shardName(shard)} only`];
  return merged === undefined ? [] : [`shards merged: ${merged.shards.length}`];
}
