/** Runs an approved plan, and records the code and the servers that its result is about. */
import type { DeploymentDriver } from '../chaos/drivers/driver.ts';
import { relativeWords } from '../chaos/store/fingerprint.ts';
import { testedFiles } from '../chaos/store/tested-source.ts';
import type { Provenance } from '../domain/run/provenance.ts';
import type { RunReport } from '../domain/run/run-report.ts';
import type { Target } from '../domain/target.ts';
import type { RunContext, RunRequest } from './engine/run-request.ts';
import { runScenarios } from './engine/runner.ts';
import { sharingServers } from './engine/shared-lab.ts';
import type { ScenarioSource } from './plan/plan-file.ts';
import type { RunPlan } from './plan/plan.ts';
import { recordShard } from './record-shard.ts';

interface PlannedRun extends Pick<RunReport, 'compose'> {
  readonly request: RunRequest;
  readonly plan: RunPlan;
  readonly sources: readonly ScenarioSource[];
  readonly givenSeed: string | undefined;
  readonly provenance: Provenance;
  readonly versionOf: (target: Target) => Promise<string | undefined>;
}

export async function runPlan(run: PlannedRun, context: RunContext): Promise<RunReport> {
  const { request, plan, sources, compose, givenSeed } = run;
  const tested = sourcesOf(sources);
  const versions: Record<string, string> = {};
  const driver = notingVersions(context.driver, run, versions);
  const isGenerated = request.scenarios.every(({ generated }) => generated !== undefined);
  const shared = context.target === undefined && isGenerated ? sharingServers(driver) : undefined;
  try {
    const ran = await runScenarios(request, plan, { ...context, driver: shared ?? driver });
    const report = {
      ...ran,
      sources: tested,
      compose,
      deployment: { ...run.provenance, versions },
    };
    return await recordShard(report, request, { sources, givenSeed, env: context.env });
  } finally {
    await shared?.close();
  }
}

/** Asks the first servers of each kind, before any fault. */
function notingVersions(
  driver: DeploymentDriver,
  { versionOf }: PlannedRun,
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
function sourcesOf(sources: readonly ScenarioSource[]): RunReport['sources'] {
  const entries = sources.flatMap(({ file, scenario: { name, worker, resource } }) => {
    const path = resource.work?.file ?? (worker && file);
    const setup = resource.work?.setup.map((one) => one.path) ?? [];
    const scripts = relativeWords(worker?.command ?? []);
    return path === undefined ? [] : [[name, testedFiles(path, [...setup, ...scripts])] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
