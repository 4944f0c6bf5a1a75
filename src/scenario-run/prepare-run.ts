/** Turns the chosen scenarios into a plan. It contacts no server, and writes nothing. */
import type { FaultSequence } from '../chaos/server-faults/outage-plan.ts';
import type { RunRequest } from './engine/run-request.ts';
import { planScenarios } from './engine/runner.ts';
import { chooseCells } from './plan/cells.ts';
import { expandStatements } from './plan/expand-statements.ts';
import { faultSequences } from './plan/fault-sequences.ts';
import type { ScenarioSource } from './plan/plan-file.ts';
import type { RunPlan } from './plan/plan.ts';
import { serverFaultsOf } from './plan/require-faults.ts';
import { estimateRun, type RunEstimate } from './plan/situation-groups.ts';
import { compileWorks, type WorkHost, type Works } from './work/databases.ts';

export interface PreparedRun {
  readonly sources: readonly ScenarioSource[];
  /** Its scenarios include the generated ones. */
  readonly request: RunRequest;
  readonly plan: RunPlan;
  readonly works: Works;
  readonly estimate: RunEstimate | undefined;
  /** What a live target must permit. */
  readonly serverUse: {
    readonly protocols: readonly string[];
    readonly faults: readonly string[];
    readonly sequences: readonly FaultSequence[];
  };
}

/** @throws {UsageError | InputFileError} */
export async function prepareRun(
  sources: readonly ScenarioSource[],
  settings: Omit<RunRequest, 'scenarios' | 'named' | 'leftOut'>,
  host: WorkHost,
): Promise<PreparedRun> {
  const { catalog, controls, resourceUrl } = settings;
  const written = {
    ...settings,
    scenarios: sources.map(({ scenario }) => scenario),
    named: sources.flatMap(({ isNamed, scenario }) => (isNamed === true ? scenario.name : [])),
  };
  const works = await compileWorks(written.scenarios, resourceUrl, host);
  const request = { ...written, ...(await expandStatements(written, works)) };
  const plan = await planScenarios(request);
  const { cells } = await chooseCells(request);
  return {
    sources,
    request,
    plan,
    works,
    estimate: estimateRun(cells, works, catalog),
    serverUse: {
      protocols: [...new Set(cells.map(({ protocol }) => protocol.id))],
      faults: [...new Set(cells.flatMap(({ scenario }) => serverFaultsOf(scenario, catalog)))],
      sequences: faultSequences(cells, catalog, controls),
    },
  };
}
