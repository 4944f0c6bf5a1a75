/** Runs an approved plan, and records the code and the servers that its result is about. */
import { dirname } from 'node:path';
import { createRequire } from 'node:module';
import { savePermission, type FaultClearance } from '../chaos/clear-faults.ts';
import { liveDriver } from '../chaos/drivers/live.ts';
import { startDeadline } from '../chaos/early-end.ts';
import { permittedMs } from '../chaos/live/permission.ts';
import { makeRunFolder, newRunId, writeRunFile } from '../chaos/store/run-folder.ts';
import { UsageError } from '../base/domain/errors.ts';
import type { DeploymentDriver } from '../chaos/drivers/driver.ts';
import { relativeWords } from '../chaos/store/fingerprint.ts';
import { testedSource } from '../chaos/store/tested-source.ts';
import type { Provenance } from '../base/domain/provenance.ts';
import type { RunReport } from '../chaos/model/run-report.ts';
import { Secret, type Target } from '../base/domain/target.ts';
import type { RunContext } from './engine/run-request.ts';
import { runScenarios } from './engine/runner.ts';
import { sharingServers } from './engine/shared-lab.ts';
import { planFileText, type ScenarioSource } from './plan/plan-file.ts';
import type { PreparedRun } from './prepare-run.ts';
import { recordShard } from './record-shard.ts';
import { setupFiles } from './work/migrations.ts';
import { withPreparedWork, type WorkHost } from './work/databases.ts';
import { redactor } from '../base/domain/redactor.ts';
import { possibleVariables } from '../base/platform/files/env-files.ts';

/** The servers of a run: the lab, a copy of a Compose project, or a live target. */
export interface RunDeployment extends Pick<RunReport, 'compose'> {
  readonly driver: DeploymentDriver;
  /** Undefined for temporary servers. */
  readonly target: Target | undefined;
  readonly password: Secret | undefined;
  /** The URLs of the databases of a Compose copy, by kind. */
  readonly databases?: ReadonlyMap<string, string>;
}

/** A run that the user and the guards have allowed. */
export interface ApprovedRun extends PreparedRun, Pick<FaultClearance, 'permitted' | 'servers'> {
  readonly deployment: RunDeployment;
  /** The folder in which the run gets its own. */
  readonly outFolder: string;
  readonly deadlineMs: number | undefined;
  readonly givenSeed: string | undefined;
}

/** What the command line provides for a run. */
export interface RunHost extends WorkHost, Pick<RunContext, 'onProgress'> {
  readonly provenanceOf: (target: Target | undefined) => Provenance;
  readonly versionOf: (target: Target) => Promise<string | undefined>;
  /** Keeps the process alive for the undo, until its result is called. */
  readonly holdExit: () => () => void;
  readonly onStart: (runId: string) => void;
}

/** @param publish is called while the databases are open, so it can run scenarios again */
export function executeRun<T>(
  run: ApprovedRun,
  host: RunHost,
  publish: (report: RunReport, context: RunContext) => Promise<T>,
): Promise<T> {
  const { resourceUrl } = run.request;
  const deadline = startDeadline(run.deadlineMs);
  const startedAt = new Date();
  if (resourceUrl === undefined || run.works.size > 0) requireEmbeddedDatabase();
  const preparation = {
    scenarios: run.sources.map(({ scenario }) => scenario),
    resourceUrl,
    databases: run.deployment.databases,
    deadline: deadline.signal,
  };
  return withPreparedWork(run.works, preparation, host, async (works) => {
    const context = { ...openRun(run, host), works };
    host.onStart(context.runId);
    const letExit = host.holdExit();
    try {
      return await publish(await runPlan(run, host, { ...context, deadline, startedAt }), context);
    } finally {
      letExit();
    }
  });
}

/** Creates the run's folder, and saves its plan and its permission there. */
function openRun(run: ApprovedRun, { env, signal, onProgress, onNote }: RunHost): RunContext {
  const { request, deployment, servers, permitted } = run;
  const target = servers?.target ?? deployment.target;
  const runId = newRunId(new Date());
  for (const variables of [env, ...possibleVariables(process.cwd(), [], env)])
    redactor.addEnvironment(variables, process.cwd());
  redactor.addSettings({
    resource: request.resourceUrl,
    password: deployment.password?.reveal(),
  });
  const folder = makeRunFolder(run.outFolder, runId);
  writeRunFile(folder, 'plan.json', planFileText(run.plan, request.columns, run.sources));
  savePermission(folder, permitted);
  return {
    driver: servers === undefined ? deployment.driver : liveDriver(servers.target),
    target,
    servers,
    runId,
    folder,
    env,
    secrets: { password: deployment.password, resourceUrl: secretOf(request.resourceUrl) },
    signal,
    onProgress,
    onNote,
    ...(permitted && target && { permittedMs: () => permittedMs(request.catalog, target) }),
  };
}

/** npm omits libsql on a platform for which it has no binary. */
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

async function runPlan(run: ApprovedRun, host: RunHost, context: RunContext): Promise<RunReport> {
  const { request, plan, sources, givenSeed } = run;
  const provenance = host.provenanceOf(context.target);
  const tested = sourcesOf(sources, context.folder);
  const versions: Record<string, string> = {};
  const driver = notingVersions(context.driver, host, versions);
  const isGenerated = request.scenarios.every(({ generated }) => generated !== undefined);
  const shared = context.target === undefined && isGenerated ? sharingServers(driver) : undefined;
  try {
    const ran = await runScenarios(request, plan, { ...context, driver: shared ?? driver });
    const report = {
      ...ran,
      sources: tested,
      compose: run.deployment.compose,
      deployment: { ...provenance, versions },
    };
    return await recordShard(report, request, { sources, givenSeed, env: context.env });
  } finally {
    await shared?.close();
  }
}

/** Reads the version of each kind of server when it is first opened, before any fault. */
function notingVersions(
  driver: DeploymentDriver,
  { versionOf }: RunHost,
  versions: Record<string, string>,
): DeploymentDriver {
  const asked = new Map<string, Promise<string | undefined>>();
  return {
    async open(kind, ...rest) {
      const deployment = await driver.open(kind, ...rest);
      if (!asked.has(kind)) asked.set(kind, versionOf(deployment.target));
      const version = await asked.get(kind);
      if (version !== undefined) versions[kind] = version;
      return deployment;
    },
  };
}

/** Lets the checklist tell whether the statements or the worker have changed since the run. */
function sourcesOf(sources: readonly ScenarioSource[], folder: string): RunReport['sources'] {
  const entries = sources.flatMap(({ file, scenario: { name, worker, resource } }) => {
    const path = resource.work?.file ?? (worker && file);
    const setup =
      resource.work?.setup.flatMap((one) => setupFiles(one.path, dirname(path ?? ''))) ?? [];
    const scripts = relativeWords(worker?.command ?? []);
    return path === undefined
      ? []
      : [[name, testedSource(path, [...setup, ...scripts], folder)] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
