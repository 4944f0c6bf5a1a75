/** Starts a private copy of a Compose project. It is recorded as a lab, and so is removed as one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../base/domain/env.ts';
import { Interrupted } from '../../../base/domain/errors.ts';
import { blot } from '../../../base/domain/redact.ts';
import { identify } from '../kill.ts';
import type { Lab, LabInfo } from '../lab.ts';
import { reapAfterExit } from '../reaper.ts';
import { registerLab, type LabOptions } from '../register-lab.ts';
import { adoptProcess, describeRecord, removeLab, writeRecord } from '../records.ts';
import { Containers } from './containers.ts';
import { CopiedDeployment } from './deployment.ts';
import { Discovery } from './discovery.ts';
import { requireEngine, type EngineProject } from './engine.ts';
import { chooseGroups, servicesOf } from './groups.ts';
import { modelText } from './model.ts';
import { Partitions } from './partition.ts';
import { withDependencies, type ComposePlan } from './plan.ts';
import { copyServices, privateModel, type CopiedService } from './private-model.ts';
import type { ProcessIdentity } from '../../../base/platform/processes/process-evidence.ts';

export interface ComposeCopy extends LabInfo, Pick<Lab, 'folder' | 'stop'> {
  readonly adopt: (group: ProcessIdentity) => void;
  /** By the name of the need. */
  readonly deployments: ReadonlyMap<string, CopiedDeployment>;
}

export interface CopyOptions extends LabOptions {
  readonly env: Environment;
  readonly readyWithinMs: number;
  readonly onProgress: (text: string) => void;
}

/** Removes everything if it fails. @throws {TargetError | PermissionError | UsageError} */
export async function startCopy(plan: ComposePlan, options: CopyOptions): Promise<ComposeCopy> {
  const engine = await requireEngine(options);
  const spec = { system: 'compose', members: plan.services.length, tls: false, options: {} };
  // Docker Desktop mounts files from the temporary folder, but not from shared memory.
  const { file, port: reservePort, record: first } = await registerLab(spec, options, true);
  const { id, folder, starting } = first;
  const compose: EngineProject = { name: `fencepost-${id}`, engine, builtImages: [], copies: {} };
  let record = { ...first, compose };
  writeRecord(file, record);
  const cancelReaping = starting && reapAfterExit(file, starting);
  const stop = async (): Promise<void> => {
    await removeLab(file, record);
    cancelReaping?.();
  };
  try {
    const services = await copyServices(plan, { projectName: compose.name, folder, reservePort });
    compose.builtImages = services.filter(({ build }) => build).map(({ image }) => image);
    for (const { copies, image } of services)
      for (const path of copies.values()) compose.copies[path] = image;
    writeRecord(file, record);
    const containers = openContainers(plan, services, { project: compose, folder }, options);
    await containers.fetchImages();
    await containers.up(services);
    const deployments = await findDeployments(plan, containers, folder, options);
    const all = [...deployments.values()];
    const members = new Set(all.flatMap(({ servers }) => servers.map(({ copy }) => copy))).size;
    record = {
      ...record,
      spec: { ...spec, members },
      target: all[0]?.publicUrl ?? '',
      starting: undefined,
    };
    writeRecord(file, record);
    if (record.owner === undefined) cancelReaping?.();
    return {
      ...describeRecord(record),
      folder,
      deployments,
      stop,
      adopt: adoptProcess.bind(undefined, folder),
    };
  } catch (error) {
    await stop();
    throw options.signal?.aborted === true ? new Interrupted({ cause: error }) : error;
  }
}

function openContainers(
  plan: ComposePlan,
  services: readonly CopiedService[],
  { project, folder }: { readonly project: EngineProject; readonly folder: string },
  options: CopyOptions,
): Containers {
  const file = join(folder, 'compose.json');
  writeFileSync(file, modelText(privateModel(plan, services, project.name)), { mode: 0o600 });
  const secrets = [...plan.secrets, options.env['FENCEPOST_PASSWORD'] ?? '']
    .filter(Boolean)
    .sort((a, b) => b.length - a.length);
  return new Containers(services, {
    ...options,
    project,
    file,
    env: { ...plan.project.variables, ...options.env, ...project.engine },
    redact: (text) => secrets.reduce((rest, secret) => rest.replaceAll(secret, blot), text),
    // If this process is killed, `docker compose up` must not go on creating containers.
    onSpawn: (pid) =>
      void identify(pid).then((group) => {
        if (group !== undefined) adoptProcess(folder, group);
      }),
  });
}

async function findDeployments(
  { project, needs, candidates, expected, secrets }: ComposePlan,
  containers: Containers,
  folder: string,
  { env }: CopyOptions,
): Promise<ComposeCopy['deployments']> {
  const wanted = [...expected.values()].flatMap(servicesOf).concat(project.named);
  const find = (): ReturnType<Discovery['find']> =>
    new Discovery(containers, candidates, secrets.concat(env['FENCEPOST_PASSWORD'] ?? [])).find();
  const found = (await find()).filter(({ servers }) =>
    servers.some(({ service, role }) => role !== 'replica' && wanted.includes(service)),
  );
  const groups = chooseGroups(found, needs, project.files.at(-1) ?? '');
  const partitions = new Partitions(containers, env);
  const deployments = new Map<string, CopiedDeployment>();
  for (const [name, group] of groups) {
    const others = [...groups.values()].filter((one) => one !== group).flatMap(servicesOf);
    const kept = withDependencies(project.model, candidates, others);
    const own = containers.all.filter(
      ({ service }) => servicesOf(group).includes(service) || !kept.includes(service),
    );
    const replace = async (): Promise<void> => {
      await containers.remove(own);
      await containers.up(own);
      await find();
    };
    const deployment = new CopiedDeployment(group, { containers, partitions, folder, replace });
    await deployment.readAddresses();
    deployments.set(name, deployment);
  }
  return deployments;
}
