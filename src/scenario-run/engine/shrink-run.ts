/** Reruns a failing scenario with fewer steps, to find the steps that cause the failure. */
import { join } from 'node:path';
import { FencepostError } from '../../base/domain/errors.ts';
import type { CellReport, RunReport } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { seedOfRound, type MatrixColumn } from '../plan/plan.ts';
import type { ScenarioSource } from '../plan/plan-file.ts';
import { newRunId } from '../../chaos/store/run-folder.ts';
import type { RunContext, RunRequest } from './run-request.ts';
import { planScenarios, runScenarios } from './runner.ts';
import { fewestSteps, withSteps } from './shrink.ts';

export interface Shrinking {
  readonly request: RunRequest;
  readonly context: RunContext;
  readonly sources: readonly ScenarioSource[];
  readonly parse: (text: string, file: string) => Scenario;
  /** Called after each attempt. */
  readonly onTry: (steps: number, fails: boolean) => void;
}

export interface Shrunk {
  readonly scenario: string;
  readonly column: string;
  readonly seed: string;
  /** The originally violated invariants that the reduced scenario still violates. */
  readonly violated: readonly string[];
  readonly stepsBefore: number;
  readonly steps: number;
  /** The reduced scenario file. */
  readonly text: string;
}

/**
 * @param run runs one candidate scenario
 * @returns undefined if there was no unexpected violation
 */
export async function shrinkFailing(
  report: RunReport,
  shrinking: Shrinking,
  run: typeof runOnce = runOnce,
): Promise<Shrunk | undefined> {
  const { request, sources, context } = shrinking;
  const cell = report.cells.find(
    (one) => one.situation === undefined && violatedIn(one).length > 0,
  );
  const source = sources.find(({ scenario }) => scenario.name === cell?.scenario);
  const column = request.columns.find(({ name }) => name === cell?.column);
  if (cell === undefined || source === undefined || column === undefined) return undefined;
  const original = violatedIn(cell);
  let violated = original;
  const seed = seedOfRound(request, cell.round);
  const file = join(source.scenario.worker?.folder ?? '.', `${cell.scenario}.yaml`);
  let tries = 0;
  const fails = async (kept: readonly number[]): Promise<boolean> => {
    if (context.signal.aborted || (await context.permittedMs?.()) === 0) return false;
    tries += 1;
    const scenario = parsedOrNone(() => shrinking.parse(withSteps(source.text, kept), file));
    if (scenario === undefined) return false;
    const folder = join(context.folder, 'shrink', String(tries));
    const again = await run(
      { ...shrinking, context: { ...context, folder } },
      scenario,
      column,
      seed,
    );
    const reproduced = original.filter((one) => again.includes(one));
    const failed = reproduced.length > 0;
    // The last failing candidate is the result.
    if (failed) violated = reproduced;
    shrinking.onTry(kept.length, failed);
    return failed;
  };
  const stepsBefore = source.scenario.steps.length;
  const kept = await fewestSteps(stepsBefore, fails);
  const text = withSteps(source.text, kept);
  return {
    scenario: cell.scenario,
    column: column.name,
    seed,
    violated,
    stepsBefore,
    steps: kept.length,
    text,
  };
}

function violatedIn({ main }: CellReport): readonly string[] {
  return (main?.invariants ?? [])
    .filter(({ verdict, expected, reportOnly }) => {
      return verdict === 'violated' && expected !== 'violated' && !reportOnly;
    })
    .map(({ invariant }) => invariant);
}

/** Removing steps can make a scenario invalid, for example if it ends a fault that never began. */
function parsedOrNone(parse: () => Scenario): Scenario | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof FencepostError) return undefined;
    throw error;
  }
}

/** Runs the scenario once without controls and returns the violated invariants. */
async function runOnce(
  { request, context }: Pick<Shrinking, 'request' | 'context'>,
  scenario: Scenario,
  column: MatrixColumn,
  seed: string,
): Promise<readonly string[]> {
  const alone = { ...request, scenarios: [{ ...scenario, controls: [] }], columns: [column] };
  const once = { ...alone, repeat: 1, varySeed: false, seed };
  const { cells } = await runScenarios(once, await planScenarios(once), {
    ...context,
    runId: newRunId(new Date()),
    onProgress: () => undefined,
  });
  return cells.flatMap(violatedIn);
}
