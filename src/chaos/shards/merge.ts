/** Merges the shards of `run` or `test`, and checks that they are exactly those of one run. */
import { shardName, type ShardProblem } from '../model/shard.ts';
import { UsageError } from '../../base/domain/errors.ts';
import type { StoredRun } from '../store/run-folder.ts';
import { combineScenarios, type ScenarioShard } from './scenarios.ts';
import { combineTrials, type TrialShard } from './trials.ts';

export type SavedShard = ScenarioShard | TrialShard;
type ShardReport = ScenarioShard['report'] | TrialShard;

export const headerOf = (run: SavedShard): ShardReport => ('folder' in run ? run.report : run);

/** Equal for all shards of one run. */
export function setKey({ shard }: ShardReport): string {
  return `${shard.fingerprint}/${shard.count}`;
}

/** The result is as old as its oldest shard. @throws {UsageError} `not-shards` */
export function mergeShards(shards: readonly SavedShard[]): StoredRun {
  const [first] = shards;
  const runs = shards.filter((one) => 'folder' in one);
  const tests = shards.filter((one) => 'kind' in one);
  if (first === undefined || (runs.length > 0 && tests.length > 0))
    throw notShards('shards of `run` cannot be merged with shards of `test`');
  const reports = shards.map(headerOf);
  const problems = [...problemsOf(headerOf(first), reports)];
  const startsMs = reports.map(({ startedAt }) => Date.parse(startedAt));
  const places = new Set(reports.map(({ deployment }) => deployment?.place));
  const header = {
    runId: headerOf(first).runId,
    startedAt: new Date(Math.min(...startsMs)).toISOString(),
    tookMs: Math.max(...reports.map(({ tookMs }) => tookMs)),
    shard: undefined,
    deployment: places.size === 1 ? headerOf(first).deployment : undefined,
    merged: {
      lastStartedAt: new Date(Math.max(...startsMs)).toISOString(),
      shards: reports.map(({ runId, shard: { index, count } }) => ({ index, count, runId })),
      problems,
    },
  };
  return 'folder' in first
    ? {
        folder: first.folder,
        report: { ...combineScenarios(first, runs, header.merged), ...header },
      }
    : { ...combineTrials(first, tests, header.merged), ...header };
}

export function notShards(message: string): UsageError {
  return new UsageError(message, {
    code: 'not-shards',
    hint: 'Name one run, or only the shards of one run.',
  });
}

function* problemsOf(first: ShardReport, reports: readonly ShardReport[]): Iterable<ShardProblem> {
  const { count } = first.shard;
  for (const { shard, runId } of reports.filter((one) => setKey(one) !== setKey(first))) {
    yield {
      code: 'shard-mismatched',
      message: `shard ${shardName(shard)} (${runId}) does not match shard ${shardName(first.shard)} (${first.runId})`,
      hint: 'Use the same files, options, commit and fencepost version for every shard.',
    };
  }
  for (let index = 1; index <= count; index += 1) {
    const name = shardName({ index, count });
    const found = reports.filter(({ shard }) => shardName(shard) === name);
    if (found.length === 0) {
      const hint = `Add its run folder, or run --shard ${name} with the same files and options.`;
      yield { code: 'shard-missing', message: `shard ${name} is missing`, hint };
    } else if (found.length > 1) {
      const message = `shard ${name} is duplicated (${found.map(({ runId }) => runId).join(', ')})`;
      yield { code: 'shard-duplicated', message, hint: 'Keep one run folder for each shard.' };
    }
  }
}
