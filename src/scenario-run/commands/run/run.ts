/** Implements `run`: reads its options, asks for consent, and prints what the engine reports. */
import { join } from 'node:path';
import { printablePlan, requireSamePlan, type ScenarioSource } from '../../plan/plan-file.ts';
import { rehearse } from '../../engine/rehearsal.ts';
import { writeRunFile } from '../../../chaos/store/run-folder.ts';
import type { StepProgress } from '../../engine/run-request.ts';
import type { RunPlan } from '../../plan/plan.ts';
import { shrinkFailing, type Shrinking } from '../../engine/shrink-run.ts';
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import type { RunReport } from '../../../chaos/model/run-report.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import { checkResourceUrl } from '../../../systems/registry.ts';
import { toJsonText } from '../../../base/platform/terminal/json.ts';
import { renderPlan, estimateLines, renderEstimate, skippedLines } from './plan-text.ts';
import { version } from '../../../cli/version.ts';
import type { Io } from '../../../cli/io.ts';
import { progressOn } from '../../../cli/output.ts';
import { publishReport } from '../../../cli/runs/report-files.ts';
import { installLabServers } from './lab-servers.ts';
import { confirmServers } from '../../../cli/runs/live-servers.ts';
import type { RunOptions } from './options.ts';
import {
  chooseRun,
  chooseDeployment,
  type ChosenDeployment,
  type ChosenRun,
} from './deployment.ts';
import { toScenario } from './scenario-files.ts';
import { chaosCatalog } from '../catalog.ts';
import { preflight } from '../../../cli/runs/preflight.ts';
import { outageSummary, renderCommands, type CommandPlan } from '../../../cli/runs/outage-text.ts';
import { announceSetup, workHost } from './sql-work.ts';
import { requireNetworkSupport } from '../../../chaos/network/tools.ts';
import { checkWrites } from '../../../cli/runs/write-check.ts';
import { liveServersOfRun, writesOfRun } from './written-servers.ts';
import { type ChaosCatalog, withCustomFaults } from '../../faults/catalog.ts';
import { composePlanText } from '../../../chaos/model/compose-report.ts';
import { placedName } from '../../reports/words.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { stepWords } from '../../file/steps.ts';
import { executeRun, type ApprovedRun, type RunHost } from '../../execute-run.ts';
import { provenanceOf, targetVersion } from '../../../cli/runs/provenance.ts';
import { prepareRun, type PreparedRun } from '../../prepare-run.ts';
import { statementFaults } from '../../../chaos/fault-table/table.ts';
import { runPublication } from './report.ts';

/** Runs the scenarios in `files` and renders the result. */
export async function run(
  files: readonly string[],
  options: RunOptions,
  io: Io,
): Promise<ExitCode> {
  const builtIn = await chaosCatalog();
  const deployment = await chooseDeployment(builtIn, options, io);
  const reserved = [...stepWords(builtIn), ...statementFaults];
  const catalog = withCustomFaults(builtIn, deployment.permissions?.faults ?? [], reserved);
  const chosen = chooseRun(catalog, files, options, deployment);
  if (options.compose === undefined) return runOn(catalog, deployment, chosen, options, io);
  const { withComposeServers } = await import('./compose.ts');
  const hasResource = resourceOf(chosen.scenarios, options, io) !== undefined;
  return withComposeServers({ ...chosen, catalog, hasResource }, options, io, (changes) => {
    const copy = { ...deployment, ...changes };
    return runOn(catalog, copy, chooseRun(catalog, files, options, copy), options, io);
  });
}

async function runOn(
  catalog: ChaosCatalog,
  deployment: ChosenDeployment,
  { scenarios: sources, ...chosen }: ChosenRun,
  options: RunOptions,
  io: Io,
): Promise<ExitCode> {
  const { target, copy, permissions } = deployment;
  const resourceUrl = resourceOf(sources, options, io);
  const settings = {
    ...chosen,
    catalog,
    controls: options.controls,
    isIsolated: options.isolation,
    failFast: options.failFast === true,
    resourceUrl,
    live: permissions,
    copy,
    tool: version(),
  };
  const fresh = await prepareRun(sources, settings, workHost(io));
  const prepared = {
    ...fresh,
    plan: requireSamePlan(options.plan ?? '', chosen.played, fresh.plan, (notice) => {
      io.err(`fencepost: ${notice}\n`);
    }),
  };
  if (options.isolation && prepared.request.scenarios.some(({ worker }) => worker !== undefined))
    await requireNetworkSupport(io.env);
  const writes = writesOfRun(prepared, deployment);
  await checkWrites(writes, options, io);
  announceSetup(prepared.works, resourceUrl, io);
  await confirmServers(liveServersOfRun(target, resourceUrl, options, io), writes, options, io);
  const { commands, ...clearance } = await preflight(
    { systems: catalog, target, permissions, resourceUrl, ...prepared.serverUse },
    options,
    io,
  );
  if (options.dryRun === true) return dryRun(prepared, deployment, commands, options, io);
  if (options.lab === true) await installLabServers(prepared, io);
  if (commands && commands.mostDown > 0)
    io.err(`fencepost: ${outageSummary(commands, 'execution')}\n`);
  for (const line of estimateLines(prepared.estimate)) io.err(`fencepost: ${line}\n`);
  const { out: outFolder, deadline: deadlineMs, seed: givenSeed } = options;
  const approved = { ...prepared, ...clearance, deployment, outFolder, deadlineMs, givenSeed };
  return runAndPublish(approved, options, io);
}

function runAndPublish(approved: ApprovedRun, options: RunOptions, io: Io): Promise<ExitCode> {
  const { request, sources, plan, deployment } = approved;
  const progress = progressOn(io);
  const host: RunHost = {
    ...workHost(io),
    ...progressHandlers(progress, io, request.scenarios.length > 1),
    provenanceOf: (target) =>
      provenanceOf(target && displayTarget(target), io.env, deployment.compose),
    versionOf: targetVersion,
    holdExit: () => io.holdExit(),
    onStart: (runId) => {
      printStart(runId, plan, io);
    },
  };
  return executeRun(approved, host, async (report, context) => {
    progress.clear();
    const code = await publishReport(runPublication(report, context.folder), options, io);
    if (report.outcome === 'inconclusive' && report.tookMs >= (options.deadline ?? Infinity))
      io.err(`fencepost: ${deadlineHint(approved)}\n`);
    if (options.shrink === true) await shrink(report, { request, context, sources }, io);
    return code;
  });
}

function deadlineHint({ works }: PreparedRun): string {
  const shorter =
    works.size > 0
      ? 'For fewer orderings, test fewer operations in one file, or remove statements that the invariants do not depend on.'
      : 'To split the run, use --shard.';
  return `To get a verdict, raise or remove --deadline. ${shorter}`;
}

async function dryRun(
  prepared: PreparedRun,
  { target, compose }: ChosenDeployment,
  serverCommands: CommandPlan | undefined,
  { output }: RunOptions,
  io: Io,
): Promise<ExitCode> {
  const { request, estimate } = prepared;
  const plan = { estimate, ...printablePlan(prepared.plan), serverCommands, compose };
  const found = target === undefined ? [] : await rehearse(request, target, io.env, io.signal);
  const workerStarted =
    target !== undefined &&
    request.scenarios.some(
      ({ name, worker }) =>
        worker !== undefined && plan.cells.some(({ scenario }) => scenario === name),
    );
  for (const line of found) io.err(`fencepost: ${line}\n`);
  await io.out(
    output === 'json'
      ? `${toJsonText(plan)}\n`
      : renderEstimate(plan.estimate) +
          printable(composePlanText(plan.compose)) +
          renderCommands(plan.serverCommands, 'execution') +
          renderPlan(plan, workerStarted),
  );
  return exitCodes.ok;
}

function progressHandlers(
  progress: ReturnType<typeof progressOn>,
  io: Io,
  several: boolean,
): Pick<RunHost, 'onProgress' | 'onNote'> {
  return {
    onProgress: (step) => {
      showProgress(step, nameOf(step, several), progress, io);
    },
    onNote: (note) => {
      progress.clear();
      io.err(`fencepost: ${note}\n`);
    },
  };
}

/** Finds the fewest steps that reproduce the violation and saves them as a scenario file. */
async function shrink(
  report: RunReport,
  what: Pick<Shrinking, 'request' | 'context' | 'sources'>,
  io: Io,
): Promise<void> {
  if (report.undoFailed) {
    io.err('fencepost: not shrunk, because a fault was not undone\n');
    return;
  }
  const onTry = (steps: number, fails: boolean): void => {
    io.err(`fencepost: ${steps} steps ${fails ? 'still violate' : 'do not'}\n`);
  };
  const parse: Shrinking['parse'] = (text, file) => toScenario(what.request.catalog, text, file);
  const request = { ...what.request, shard: undefined };
  const shrunk = await shrinkFailing(report, { ...what, request, parse, onTry });
  if (shrunk === undefined) {
    const isGenerated = report.cells.some(({ situation }) => situation !== undefined);
    const why = isGenerated
      ? 'only the steps of a file can be removed'
      : 'no invariant was violated';
    io.err(`fencepost: nothing to shrink: ${why}\n`);
    return;
  }
  const file = join(what.context.folder, 'shrunk.yaml');
  writeRunFile(what.context.folder, 'shrunk.yaml', shrunk.text);
  const { violated, steps, stepsBefore, column, seed } = shrunk;
  io.err(`fencepost: ${steps} of ${stepsBefore} steps violate ${violated.join(', ')}\n`);
  io.err(`fencepost: run ${file} on ${column} with --seed ${seed}\n`);
}

function resourceOf(
  sources: readonly ScenarioSource[],
  options: RunOptions,
  io: Io,
): string | undefined {
  const isTemporary = options.lab === true || options.compose !== undefined;
  const url = options.resource ?? (isTemporary ? undefined : io.env['FENCEPOST_RESOURCE']);
  if (url === undefined || url === '') return undefined;
  checkResourceUrl(
    url,
    sources.every(({ scenario }) => scenario.resource.work !== undefined),
  );
  return url;
}

/** Prints the run ID, the seed and the cells that will be skipped. */
function printStart(runId: string, plan: RunPlan, io: Io): void {
  io.err(`fencepost: run ${runId}, seed ${plan.seed}\n`);
  for (const line of skippedLines(plan)) io.err(`fencepost: ${line}\n`);
}

/** Includes the scenario name if there are several. */
function nameOf({ scenario, column, execution }: StepProgress, several: boolean): string {
  const cell = several ? placedName({ scenario, column }) : column;
  return execution === 'main' ? cell : `${cell}, control ${execution}`;
}

function showProgress(
  { done, total, step }: StepProgress,
  name: string,
  line: ReturnType<typeof progressOn>,
  io: Io,
): void {
  // After an interrupt, the remaining steps are skipped, so they are not progress.
  if (io.signal.aborted) return;
  if (done < total) {
    line.show(`${name}  ${done}/${total}  ${step.text}`);
    return;
  }
  line.clear();
  const reached =
    step.status === 'not-reached' ? 'ended early' : `${((step.atMs ?? 0) / 1000).toFixed(1)} s`;
  io.err(`fencepost: ${name}  ${done}/${total}  ${reached}\n`);
}
