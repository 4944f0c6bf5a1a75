/** Implements `run`: read scenarios, choose columns, plan, run, save, render. */
import { join } from 'node:path';
import { permittedMs } from '../../../chaos/live/permission.ts';
import {
  planFileText,
  requireSamePlan,
  type ScenarioSource,
} from '../../../scenario-run/plan/plan-file.ts';
import { rehearse } from '../../../scenario-run/engine/rehearsal.ts';
import { makeRunFolder, newRunId, writeRunFile } from '../../../chaos/store/run-folder.ts';
import type {
  StepProgress,
  RunContext,
  RunRequest,
} from '../../../scenario-run/engine/run-request.ts';
import { planScenarios } from '../../../scenario-run/engine/runner.ts';
import type { RunPlan } from '../../../scenario-run/plan/plan.ts';
import { shrinkFailing, type Shrinking } from '../../../scenario-run/engine/shrink-run.ts';
import { exitCodes, type ExitCode, UsageError } from '../../../domain/errors.ts';
import type { RunReport } from '../../../domain/run/run-report.ts';
import { Secret, type Target, displayTarget } from '../../../domain/target.ts';
import { checkResourceUrl } from '../../../chaos/recovery/resource-url.ts';
import { toJsonText } from '../../../platform/terminal/json.ts';
import { renderPlan, estimateLines, renderEstimate } from './plan-text.ts';
import { version } from '../../version.ts';
import type { Io } from '../../io.ts';
import { progressOn } from '../../output.ts';
import { publishReport } from '../report/files.ts';
import { confirmLiveServers } from './live-servers.ts';
import type { RunOptions } from './options.ts';
import { savePermission, type Permitted } from './permission.ts';
import {
  chooseRun,
  chooseDeployment,
  type ChosenDeployment,
  type ChosenRun,
} from './deployment.ts';
import { toScenario } from './scenario-files.ts';
import { chaosCatalog } from '../../chaos-catalog.ts';
import { preflightRun } from './preflight.ts';
import { renderCommands, type CommandPlan } from './outage-text.ts';
import type { Scenario } from '../../../domain/run/scenario.ts';
import { expandStatements } from '../../../scenario-run/plan/expand-statements.ts';
import { announceSetup, workHost } from './sql-work.ts';
import { type ChaosCatalog, withCustomFaults } from '../../../scenario-run/faults/catalog.ts';
import { composePlanText } from '../../../domain/run/compose-report.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { createRequire } from 'node:module';
import { liveDriver } from '../../../chaos/drivers/live.ts';
import { stepWords } from '../../../scenario-run/file/steps.ts';
import { compileWorks, withPreparedWork } from '../../../scenario-run/work/databases.ts';
import { runPlan } from '../../../scenario-run/run-plan.ts';
import { provenanceOf, targetVersion } from '../../provenance.ts';
import { estimateRun, type RunEstimate } from '../../../scenario-run/plan/situation-groups.ts';
import { chooseCells } from '../../../scenario-run/plan/cells.ts';
import { startDeadline } from '../../../chaos/early-end.ts';
import { statementFaults } from '../../../domain/faults/table.ts';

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
  const hasResource =
    resourceOf(
      chosen.scenarios.map(({ scenario }) => scenario),
      options,
      io,
    ) !== undefined;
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
  const { target, copy, compose, databases } = deployment;
  const scenarios = sources.map(({ scenario }) => scenario);
  const resourceUrl = resourceOf(scenarios, options, io);
  const written = {
    ...chosen,
    catalog,
    scenarios,
    named: sources.flatMap(({ isNamed, scenario }) => (isNamed === true ? scenario.name : [])),
    controls: options.controls,
    failFast: options.failFast === true,
    resourceUrl,
    live: deployment.permissions,
    copy,
    tool: version(),
  };
  const compiled = await compileWorks(scenarios, resourceUrl, workHost(io));
  const request = { ...written, ...(await expandStatements(written, compiled)) };
  const plan = requireSamePlan(options.plan ?? '', chosen.played, await planScenarios(request));
  await announceSetup(compiled, resourceUrl, options, io);
  await confirmLiveServers(target, resourceUrl, options, io);
  const { permitted, servers, commands } = await preflightRun(request, target, options, io);
  const estimate = estimateRun((await chooseCells(request)).cells, compiled, catalog);
  if (options.dryRun === true)
    return dryRun(
      { estimate, ...plan, serverCommands: commands, compose },
      request,
      target,
      options,
      io,
    );
  for (const line of estimateLines(estimate)) io.err(`fencepost: ${line}\n`);
  const deadline = startDeadline(options.deadline);
  if (resourceUrl === undefined || compiled.size > 0) requireEmbeddedDatabase();
  const began = { deadline, startedAt: new Date() };
  const preparation = { ...written, databases, deadline: deadline.signal };
  return withPreparedWork(compiled, preparation, workHost(io), (works) =>
    runAndPublish(
      { deployment, sources, request, plan, permitted, servers, works, began },
      options,
      io,
    ),
  );
}

interface ApprovedRun extends Required<Pick<RunContext, 'works' | 'servers'>> {
  readonly began: Pick<RunContext, 'deadline' | 'startedAt'>;
  readonly deployment: ChosenDeployment;
  readonly sources: readonly ScenarioSource[];
  readonly request: RunRequest;
  readonly plan: RunPlan;
  readonly permitted: Permitted | undefined;
}

async function runAndPublish(
  { deployment, sources, request, plan, permitted, servers, works, began }: ApprovedRun,
  options: RunOptions,
  io: Io,
): Promise<ExitCode> {
  const { password, compose } = deployment;
  const target = servers?.target ?? deployment.target;
  const driver = servers === undefined ? deployment.driver : liveDriver(servers.target);
  const { catalog, resourceUrl } = request;
  const runId = newRunId(new Date());
  const folder = makeRunFolder(options.out, runId);
  writeRunFile(folder, 'plan.json', planFileText(plan, request.columns, sources));
  savePermission(folder, permitted);
  printStart(runId, plan, io);
  const progress = progressOn(io);
  const letExit = io.holdExit();
  const context = {
    driver,
    target,
    servers,
    works,
    runId,
    folder,
    env: io.env,
    secrets: { password, resourceUrl: secretOf(resourceUrl) },
    signal: io.signal,
    ...(permitted === undefined || target === undefined
      ? {}
      : { permittedMs: () => permittedMs(catalog, target) }),
    ...progressHandlers(progress, io, request.scenarios.length > 1),
  };
  try {
    const provenance = provenanceOf(target && displayTarget(target), io.env, compose);
    const planned = { request, plan, sources, compose, givenSeed: options.seed };
    const report = await runPlan(
      { ...planned, provenance, versionOf: targetVersion },
      { ...context, ...began },
    );
    progress.clear();
    const code = await publishReport(report, folder, options, io);
    if (options.shrink === true) await shrink(report, { request, context, sources }, io);
    return code;
  } finally {
    letExit();
  }
}

async function dryRun(
  plan: RunPlan &
    Pick<RunReport, 'compose'> & {
      readonly serverCommands: CommandPlan | undefined;
      readonly estimate: RunEstimate | undefined;
    },
  request: RunRequest,
  target: Target | undefined,
  { output }: RunOptions,
  io: Io,
): Promise<ExitCode> {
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
): Pick<RunContext, 'onProgress' | 'onNote'> {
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

/** npm leaves it out on a platform for which it has no binary. */
function requireEmbeddedDatabase(): void {
  try {
    createRequire(import.meta.url).resolve('libsql');
  } catch (cause) {
    throw new UsageError('this run requires the optional package libsql, which is not installed', {
      code: 'no-embedded-database',
      hint: 'install fencepost without --omit=optional; a built-in scenario can use --resource postgres://… instead',
      cause,
    });
  }
}

function secretOf(url: string | undefined): Secret | undefined {
  return url === undefined ? undefined : new Secret(url);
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
  scenarios: readonly Scenario[],
  options: RunOptions,
  io: Io,
): string | undefined {
  const url = options.resource ?? io.env['FENCEPOST_RESOURCE'];
  if (url === undefined || url === '') return undefined;
  checkResourceUrl(
    url,
    scenarios.every(({ resource }) => resource.work !== undefined),
  );
  return url;
}

/** Prints the run ID, the seed and the cells that will be skipped. */
function printStart(runId: string, { seed, notApplicable }: RunPlan, io: Io): void {
  io.err(`fencepost: run ${runId}, seed ${seed}\n`);
  for (const { scenario, column, reason } of notApplicable) {
    io.err(`fencepost: not run: ${scenario} on ${column}: ${reason}\n`);
  }
}

/** Includes the scenario name if there are several. */
function nameOf({ scenario, column, execution }: StepProgress, several: boolean): string {
  const cell = several ? `${scenario} on ${column}` : column;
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
