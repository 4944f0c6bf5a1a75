/** Records a shard of `run`. `chooseCells` splits the work. */
import type { RunReport } from '../chaos/model/run-report.ts';
import { exitCodes } from '../base/domain/errors.ts';
import type { Environment } from '../base/domain/env.ts';
import type { RunRequest } from './engine/run-request.ts';
import { planScenarios } from './engine/runner.ts';
import type { ScenarioSource } from './plan/plan-file.ts';
import { fingerprintOf, scriptDigests } from '../chaos/store/fingerprint.ts';
import { cellKey } from '../chaos/shards/scenarios.ts';

interface RunInputs {
  readonly sources: readonly ScenarioSource[];
  /** Without `--seed`, each shard draws its own. */
  readonly givenSeed: string | undefined;
  readonly env: Environment;
}

/** Adds what the merge requires to the report of a shard. Other reports are returned unchanged. */
export async function recordShard(
  report: RunReport,
  request: RunRequest,
  { sources, givenSeed, env }: RunInputs,
): Promise<RunReport> {
  const { shard, tool, repeat, varySeed, controls } = request;
  if (shard === undefined) return report;
  const { cells } = await planScenarios({ ...request, shard: undefined });
  const planned = cells.map(({ scenario, title, column, protocol }) => ({
    scenario,
    title,
    column,
    protocol,
  }));
  const files = sources.flatMap(({ text, scenario: { worker } }) => [
    text,
    ...(worker === undefined ? [] : scriptDigests(worker.command, worker.folder)),
  ]);
  const inputs = [
    tool,
    repeat,
    varySeed,
    controls,
    givenSeed,
    files.sort(),
    planned.map(cellKey).sort(),
  ];
  const isEmpty = shard.index > planned.length && !report.undoFailed;
  return {
    ...report,
    ...(isEmpty ? { outcome: 'empty', exitCode: exitCodes.ok } : {}),
    shard: { ...shard, fingerprint: fingerprintOf(inputs, env), planned },
  };
}
