/** `--compose`, which `run`, `test` and `lab up` share: the plan, the start and the description of a copy. */
import { relative } from 'node:path';
import { composeLines, type ComposeReport } from '../../chaos/model/compose-report.ts';
import { copyHealth } from '../../chaos/drivers/compose.ts';
import type { ClusterHealth } from '../../chaos/protocol/cluster-access.ts';
import { hazardsWithout, replicaSetsOf } from '../../chaos/protocol/survival.ts';
import { servicesOf, type ServerNeed } from '../../chaos/lab/compose/groups.ts';
import { readProject } from '../../chaos/lab/compose/model.ts';
import { planCopy, type ComposePlan } from '../../chaos/lab/compose/plan.ts';
import { hostPathOf, isWithin, mountedFiles } from '../../chaos/lab/compose/settings.ts';
import {
  startCopy,
  type ComposeCopy,
  type CopyOptions,
} from '../../chaos/lab/compose/start-copy.ts';
import { tidyLabs } from '../../chaos/lab/leftovers.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { chaosSystems, labRecipes } from '../../systems/registry.ts';
import type { Io } from '../io.ts';
import { timedProgress } from './progress.ts';
import type { ComposeOptions } from '../shared-options.ts';

const defaultReadyMs = 120_000;

export interface StartedCopy extends ComposeCopy {
  /** Of each deployment that is a whole cluster, by the name of its need. */
  readonly health: ReadonlyMap<string, ClusterHealth>;
}

/** @throws {UsageError | TargetError} */
export async function planCompose(
  { compose = [] }: ComposeOptions,
  needs: readonly ServerNeed[],
  { env, signal }: Io,
): Promise<ComposePlan> {
  const [project, supports] = await Promise.all([
    readProject(compose, { env, signal }),
    labRecipes().then((recipes) =>
      Promise.all(recipes.flatMap((recipe) => recipe.compose?.() ?? [])),
    ),
  ]);
  return planCopy(project, needs, supports, { ...project.variables, ...env });
}

/** Unless `owner` is `nobody`, the copy is removed after `use`. */
export async function withCopy<T>(
  plan: ComposePlan,
  {
    composeTimeout = defaultReadyMs,
    owner = 'this-process',
  }: ComposeOptions & Pick<CopyOptions, 'owner'>,
  io: Io,
  use: (copy: StartedCopy) => Promise<T>,
): Promise<T> {
  const say = (line: string): void => {
    io.err(`fencepost: ${printable(line)}\n`);
  };
  // A copy that a killed run has left may hold the file's subnet.
  (await tidyLabs(io.env)).lines.forEach(say);
  const progress = timedProgress(io);
  const letExit = io.holdExit();
  let copy: ComposeCopy | undefined;
  const onProgress = (text: string): void => {
    if (copy === undefined) progress.show(text);
  };
  try {
    copy = await startCopy(plan, {
      env: io.env,
      signal: io.signal,
      owner,
      readyWithinMs: composeTimeout,
      onProgress,
    });
    const started = await withHealth(copy, io.signal);
    progress.clear();
    composeLines(describeCopy(plan, started)).forEach(say);
    return await use(started);
  } finally {
    progress.clear();
    if (owner !== 'nobody') await copy?.stop();
    letExit();
  }
}

async function withHealth(copy: ComposeCopy, signal: AbortSignal): Promise<StartedCopy> {
  const systems = await chaosSystems();
  const health = new Map<string, ClusterHealth>();
  for (const [name, deployment] of copy.deployments) {
    const reading = await copyHealth(systems, deployment, signal);
    if (reading !== undefined) health.set(name, reading);
  }
  return { ...copy, health };
}

function failoverNotes(health: ClusterHealth): readonly string[] {
  const [hazard] = replicaSetsOf(health).flatMap(({ primary }) =>
    hazardsWithout(health, [{ name: primary, isKilled: true }]),
  );
  return hazard === undefined ? [] : [`A failover cannot be tested: ${hazard.reason}`];
}

/** Without a running copy, it describes what the file suggests. */
export function describeCopy(plan: ComposePlan, copy?: StartedCopy): ComposeReport {
  const { project, services, needs, expected } = plan;
  const found = [...(copy?.deployments ?? [])];
  const deployments = copy
    ? found.map(([name, { kind, servers }]) => ({
        name,
        kind,
        servers: servers.map(({ copy: one, role, product }) => ({ name: one.name, role, product })),
      }))
    : [...expected].map(([name, { kind, servers }]) => ({
        name,
        kind,
        servers: servers.map(({ service, role }) => ({ name: service, role })),
      }));
  const fromLab = needs.filter(({ name }) => !deployments.some((one) => one.name === name));
  const notes = [
    ...[...(copy?.health.values() ?? [])].flatMap(failoverNotes),
    ...new Set(found.flatMap(([, { servers }]) => servers.flatMap(({ note }) => note ?? []))),
    ...plan.notes,
    ...fromLab.map(
      ({ name, kinds }) =>
        `The file has no ${kinds.join(' or ')} server for "${name}", so the lab starts one`,
    ),
  ];
  return { files: project.files, services, deployments, notes };
}

/** The scripts that the images of PostgreSQL and MySQL run at their first start. */
function initScripts({ project, expected }: ComposePlan): readonly string[] {
  return [...expected.values()].flatMap(servicesOf).flatMap((name) => {
    const service = project.model.services[name] ?? {};
    return mountedFiles(service)
      .filter(
        (path) =>
          isWithin(path, '/docker-entrypoint-initdb.d') && /\.(?:sh|sql(?:\.\w+)?)$/.test(path),
      )
      .sort()
      .map((path) => relative('.', hostPathOf(service, path) ?? ''));
  });
}

/** A file must give the same result with `--lab`, so its steps begin with an empty database here too. */
export function warnOfInitScripts(plan: ComposePlan, section: string, io: Io): void {
  const scripts = initScripts(plan).join(', ');
  if (scripts !== '')
    io.err(
      `fencepost: ${printable(`The database is emptied first. To keep the result of ${scripts}, run it in "${section}".`)}\n`,
    );
}
