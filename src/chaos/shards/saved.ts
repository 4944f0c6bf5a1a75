/** Finds saved shards, and merges those that belong together. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { AppReport } from '../model/app-report.ts';
import type { RunReport } from '../model/run-report.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import {
  findRunFolder,
  readRun,
  readRuns,
  shardFolders,
  type StoredRun,
} from '../store/run-folder.ts';
import { setKey, headerOf, mergeShards, notShards, type SavedShard } from './merge.ts';

/** Downloaded artifacts are nested as deeply as ARTIFACT/fencepost-runs/RUN. */
const artifactDepth = 3;

export function reportOf(run: StoredRun): RunReport | AppReport {
  return 'folder' in run ? run.report : run;
}

const isShard = (run: StoredRun): run is SavedShard => reportOf(run).shard !== undefined;
const keyOf = (run: SavedShard): string => setKey(headerOf(run));

function readShards(folder: string, depth: number): readonly SavedShard[] {
  return shardFolders(folder, depth)
    .map((one) => readRun(basename(one), dirname(one)))
    .filter(isShard);
}

/** Every run in a folder of runs. The shards of a run count as one, even if some are missing. */
export function readMergedRuns(out: string): readonly StoredRun[] {
  const shards = readShards(out, artifactDepth);
  return [
    ...readRuns(out).filter((run) => !isShard(run)),
    ...[...groupBy(shards, keyOf).values()].map(merge),
  ];
}

/**
 * Reads the arguments of `report`. A single shard is merged with the matching shards beside it.
 * @param names runs, or folders that contain shards
 * @throws {UsageError} `no-run`, `not-shards`
 */
export function readMergedRun(names: readonly string[], out: string): StoredRun {
  const [name = 'latest'] = names;
  if (names.length > 1) return merge(readNamedShards(names, out));
  const contained = shardsIn(name, out);
  if (contained.length > 0) return merge(contained);
  const run = readRun(name, out);
  if (!isShard(run)) return run;
  const siblings = readShards(dirname(resolve(findRunFolder(name, out) ?? name)), 1).filter(
    (one) => keyOf(one) === keyOf(run) && headerOf(one).runId !== headerOf(run).runId,
  );
  return merge([run, ...siblings]);
}

/** Empty if `name` is a run. Without a `latest` link, `latest` means all shards in `out`. */
function shardsIn(name: string, out: string): readonly SavedShard[] {
  if ([join(out, name), name].some((folder) => existsSync(join(folder, 'run.json')))) return [];
  return readShards(name === 'latest' ? out : name, artifactDepth);
}

function readNamedShards(names: readonly string[], out: string): readonly SavedShard[] {
  const read = (name: string): readonly SavedShard[] => {
    const contained = shardsIn(name, out);
    if (contained.length > 0) return contained;
    const run = readRun(name, out);
    if (isShard(run)) return [run];
    throw notShards(`"${name}" was not run with --shard, so it cannot be merged`);
  };
  // A shell glob matches both a run and the `latest` link to it.
  const direct = names.filter((name) => basename(name) !== 'latest').flatMap(read);
  const linked = names.filter((name) => basename(name) === 'latest').flatMap(read);
  const ids = new Set(direct.map((one) => headerOf(one).runId));
  return [...direct, ...linked.filter((one) => !ids.has(headerOf(one).runId))];
}

function merge(shards: readonly SavedShard[]): StoredRun {
  return mergeShards(shards.toSorted((a, b) => headerOf(a).shard.index - headerOf(b).shard.index));
}
