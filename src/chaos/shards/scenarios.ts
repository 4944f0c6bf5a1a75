/** Combines the results in the shards of `run`. */
import { join, relative } from 'node:path';
import { isLeftBroken } from '../model/cluster-report.ts';
import type { CellReport, ExecutionReport, PlannedCell, RunReport } from '../model/run-report.ts';
import type { ShardRecord, Merge } from '../model/shard.ts';
import type { FinishedRun } from '../store/run-folder.ts';
import { withRunOutcome } from '../result/of-run.ts';

export interface ScenarioShard extends FinishedRun {
  readonly report: RunReport & { readonly shard: ShardRecord<PlannedCell> };
}

export const cellKey = ({ scenario, column }: PlannedCell): string => `${scenario}@${column}`;

/** Paths in the result are relative to the first shard's folder. */
export function combineScenarios(
  { folder, report: first }: ScenarioShard,
  shards: readonly ScenarioShard[],
  merged: Merge,
): RunReport {
  const ran = shards.flatMap((shard) =>
    shard.report.cells.map((cell) => ({
      ...relocate(cell, relative(folder, shard.folder)),
      seed: cell.seed ?? (shard.report.seed === first.seed ? undefined : shard.report.seed),
    })),
  );
  const absent = first.shard.planned.filter(
    (cell) => !ran.some((one) => cellKey(one) === cellKey(cell)),
  );
  const order = first.shard.planned.map(cellKey);
  const cells = [...ran, ...absent.map(notRun)].sort(
    (a, b) => order.indexOf(cellKey(a)) - order.indexOf(cellKey(b)),
  );
  const undoFailed = shards.some(({ report }) => report.undoFailed);
  // Each shard has its own cluster, so only one that needs attention is carried over.
  const cluster = shards.map(({ report }) => report.cluster).find(isLeftBroken);
  const { lacksIsolation } = shards.find(({ report }) => report.lacksIsolation)?.report ?? {};
  return withRunOutcome({
    ...first,
    merged,
    lacksIsolation,
    undoFailed,
    cluster,
    cells,
    seal: undefined,
  });
}

function relocate(cell: CellReport, prefix: string): CellReport {
  const move = <T extends { readonly folder: string }>(one: T): T => ({
    ...one,
    folder: join(prefix, one.folder),
  });
  const moveExecution = (one: ExecutionReport | undefined): ExecutionReport | undefined =>
    one && { ...move(one), firstAttempt: one.firstAttempt && move(one.firstAttempt) };
  return {
    ...cell,
    main: moveExecution(cell.main),
    controls: cell.controls.map((control) => ({ ...control, arm: moveExecution(control.arm) })),
  };
}

function notRun(cell: PlannedCell): CellReport {
  return {
    ...cell,
    target: '',
    round: 1,
    outcome: 'inconclusive',
    problems: ['this scenario is missing from all of the merged shards'],
    reasons: ['not-started'],
    controls: [],
  };
}
