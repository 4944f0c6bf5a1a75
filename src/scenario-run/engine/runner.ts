/**
 * Runs scenarios. A run consists of cells: one scenario on one column of the matrix. A cell has a
 * main execution and one for each control (cell-runner.ts). execution.ts performs one execution.
 *
 * Every change is first written to an undo journal. If this process dies, a watchdog undoes them.
 */
import type { CellReport, RunReport } from '../../chaos/model/run-report.ts';
import { CellRunner } from './cell-runner.ts';
import { chooseCells, type Cell, type CellRequest } from '../plan/cells.ts';
import { planCell, planRun, type RunPlan } from '../plan/plan.ts';
import { EarlyEnd } from '../../chaos/early-end.ts';
import { markTarget, type RunMarker } from '../../chaos/live/run-marker.ts';
import type { RunContext, RunRequest } from './run-request.ts';
import { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import { startWatchdog } from '../../chaos/recovery/watchdog.ts';
import { tryFreeze } from '../../chaos/drivers/freeze-trial.ts';
import { ServerDriver } from '../../chaos/drivers/server-driver.ts';
import { isLeftBroken } from '../../chaos/model/cluster-report.ts';
import { withRunOutcome } from '../../chaos/result/of-run.ts';
import { needsNoWorkers } from '../plan/situation-groups.ts';
import { runCells } from './run-cells.ts';

/** Describes the run without contacting a server. @throws {UsageError} if no cell can run */
export async function planScenarios(
  request: CellRequest & Pick<RunRequest, 'seed' | 'varySeed'>,
): Promise<RunPlan> {
  const { cells, notApplicable } = await chooseCells({ ...request, repeat: 1 });
  const isCore = request.scenarios.every((one) => one.isCore) || undefined;
  return planRun(
    { ...request, isCore },
    cells.map(({ scenario, column, protocol }) =>
      planCell(scenario, column, protocol, request.catalog.findFault),
    ),
    notApplicable,
  );
}

/**
 * Failures of a target or a scenario are part of the report.
 * @throws {UsageError} if every cell was rejected because of its input
 */
export async function runScenarios(
  request: RunRequest,
  plan: RunPlan,
  context: RunContext,
): Promise<RunReport> {
  const { startedAt = new Date() } = context;
  const { cells, notApplicable } = await chooseCells(request);
  const { reports, cluster, isUndone } = await runAndUndo(cells, request, context);
  const undoFailed = !isUndone || isLeftBroken(cluster);
  return withRunOutcome({
    schemaVersion: 1,
    runId: context.runId,
    tool: request.tool,
    startedAt: startedAt.toISOString(),
    tookMs: Date.now() - startedAt.getTime(),
    seed: request.seed,
    planHash: plan.hash,
    isCore: plan.isCore,
    undoFailed,
    ...(!request.isIsolated &&
      cells.some(({ scenario }) => scenario.worker) && { lacksIsolation: true }),
    cluster,
    cells: reports,
    notApplicable,
  });
}

interface CellResults {
  readonly reports: readonly CellReport[];
  readonly cluster: RunReport['cluster'];
  readonly isUndone: boolean;
}

async function runAndUndo(
  cells: readonly Cell[],
  request: RunRequest,
  context: RunContext,
): Promise<CellResults> {
  const journal = await UndoJournal.open(
    context.env,
    context.runId,
    context.folder,
    request.live?.origin,
  );
  const hasNothingToUndo = context.target === undefined && cells.every(needsNoWorkers);
  const watchdog = hasNothingToUndo ? undefined : startWatchdog(journal, context.secrets);
  const end = new EarlyEnd(context.signal, context.deadline);
  const servers =
    context.servers &&
    new ServerDriver(context.servers, { journal, signal: end.signal, onNote: context.onNote });
  const run = new CellRunner(request, context, { journal, end, servers });
  let reports: readonly CellReport[];
  let clean = true;
  let marker: RunMarker | undefined;
  try {
    marker =
      context.target &&
      (await markTarget(request.catalog, context.target, context.runId, journal, servers));
    await tryFreeze(servers, context.onNote);
    reports = await runCells(cells, { runner: run, request, context, end });
  } finally {
    end.close();
    await releaseMarker(marker, context);
    clean = journal.close();
    if (clean || servers?.hasGivenUp === true) watchdog?.stop();
  }
  // An interrupted execution reports no undo failures, but they remain in the journal.
  return { reports, cluster: servers?.report(), isUndone: clean && run.undoFailures.length === 0 };
}

async function releaseMarker(marker: RunMarker | undefined, { onNote }: RunContext): Promise<void> {
  await marker?.release();
  if (marker?.doubt !== undefined) onNote?.(marker.doubt);
}
