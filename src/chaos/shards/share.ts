/** Assigns the trials of a test to shards. */
import type { TrialSpec } from '../model/app-report.ts';
import { trialId } from '../model/trial-names.ts';
import type { Shard } from '../model/shard.ts';
import { sha256 } from '../store/run-seal.ts';

/**
 * Depends only on the trial's ID, because each machine finds its own list of points. A pair stays
 * with its first point, whose trial discovers it.
 */
export function isInShard(spec: TrialSpec, shard: Shard | undefined): boolean {
  if (shard === undefined) return true;
  const hash = Number.parseInt(sha256(trialId({ ...spec, pair: undefined })).slice(0, 8), 16);
  return hash % shard.count === shard.index - 1;
}
