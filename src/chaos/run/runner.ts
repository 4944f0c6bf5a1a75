/** Plans a run, opens its journal, runs its cells and combines their results. */
import type { CellReport, RunReport } from '../../domain/run/run-report.ts';
import { CellRunner } from './cell-runner.ts';
import { chooseCells, type CellRequest } from './cells.ts';
import { planCell, planRun, type RunPlan } from './plan.ts';
import { EarlyEnd } from './early-end.ts';
import { markTarget, type RunMarker } from './run-marker.ts';
import type { RunContext, RunRequest } from './run-request.ts';
import { UndoJournal } from '../recovery/undo-journal.ts';
import { joinOutcomes, runExitCode } from './verdicts.ts';
import { startWatchdog } from '../recovery/watchdog.ts';

/** What the run would do. Touches nothing. @throws {UsageError} as `chooseCells` */
export async function planScenarios(
  request: CellRequest & Pick<RunRequest, 'seed' | 'varySeed'>,
): Promise<RunPlan> {
  const { cells, notApplicable } = await chooseCells({ ...request, repeat: 1 });
  return planRun(
    request,
    cells.map(({ scenario, column, protocol }) =>
      planCell(scenario, column, protocol, request.catalog.findFault),
    ),
    notApplicable,
  );
}

/**
 * Runs everything and undoes everything; never throws for what a target or scenario did.
 * @throws {UsageError} of a worker that cannot be used, when nothing else has a verdict
 */
export async function runScenarios(
  request: RunRequest,
  plan: RunPlan,
  context: RunContext,
): Promise<RunReport> {
  const startedAt = new Date();
  const { cells, notApplicable } = await chooseCells(request);
  const journal = await UndoJournal.open(context.env, context.runId, context.folder);
  const watchdog = startWatchdog(journal.file, context.secrets);
  const end = new EarlyEnd(context.signal, context.deadlineMs);
  const run = new CellRunner(request, context, journal, end);
  let reports: readonly CellReport[];
  let clean = true;
  let marker: RunMarker | undefined;
  try {
    marker =
      context.target && (await markTarget(request.catalog, context.target, context.runId, journal));
    reports = await run.runAll(cells);
    const [refusal] = run.refusals;
    if (refusal !== undefined && run.refusals.length === cells.length) throw refusal;
  } finally {
    end.close();
    await marker?.release();
    if (marker?.doubt !== undefined) context.onNote?.(marker.doubt);
    clean = journal.close();
    if (clean) watchdog.stop();
  }
  // An arm that was interrupted tells no failures of its own, but the journal keeps what is left.
  const undoFailed = !clean || run.undoFailures.length > 0;
  const outcome = joinOutcomes(reports);
  return {
    schemaVersion: 1,
    runId: context.runId,
    tool: request.tool,
    startedAt: startedAt.toISOString(),
    tookMs: Date.now() - startedAt.getTime(),
    seed: request.seed,
    planHash: plan.hash,
    outcome,
    exitCode: runExitCode(outcome, undoFailed),
    undoFailed,
    cells: reports,
    notApplicable,
  };
}
