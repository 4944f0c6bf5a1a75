/** Decides which servers a test starts, and starts those that come from the lab. */
import { lockChannel } from '../../chaos/model/app-report.ts';
import { allEnded } from '../../base/domain/deferred.ts';
import { UsageError } from '../../base/domain/errors.ts';
import type { Target } from '../../base/domain/target.ts';
import { installServers } from '../../chaos/lab/install/install.ts';
import type { Lab, LabSpec } from '../../chaos/lab/lab.ts';
import { isPlainName, testLabSpec, topologyOf } from '../../chaos/lab/lab-spec.ts';
import { startLab } from '../../chaos/lab/start-lab.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { AppFile } from '../file/read.ts';
import { isStub } from '../file/dependencies.ts';
import type { Variables } from '../file/templates.ts';
import type { LabRecipe } from '../../chaos/lab/recipe.ts';
import type { CopiedDeployment } from '../../chaos/lab/compose/deployment.ts';

export interface LabsRequest {
  readonly file: AppFile;
  /** Undefined: the test has no lock service. */
  readonly lockSystem: string | undefined;
  /** Undefined: the lab starts the lock service. */
  readonly target: Target | undefined;
  /** The lab starts at least this many lock servers. */
  readonly minServers?: number;
  /** See `LabSpec.targetPath`. */
  readonly targetPath?: string | undefined;
  readonly labRecipe: (topology: string) => Promise<LabRecipe>;
  /** The environment variables that commands inherit. */
  readonly env: Variables;
  readonly onProgress: (text: string) => void;
  /** The servers that come from a Compose file instead, by channel. */
  readonly copied?: ReadonlyMap<string, CopiedDeployment> | undefined;
}

type StartRequest = LabsRequest & { readonly signal: AbortSignal };
type LabEntry = readonly [channel: string, system: string];

/** @throws {UsageError} the lab cannot start `lock.members` servers */
export async function labSpecOf(
  { file, labRecipe, minServers = 1, targetPath }: LabsRequest,
  [channel, system]: LabEntry,
): Promise<LabSpec> {
  const recipe = await labRecipe(system);
  const { members: possible } = topologyOf(recipe, system);
  const members =
    channel === lockChannel
      ? (file.lock.members ?? Math.max(possible[0], minServers))
      : possible[0];
  if (possible.includes(members))
    return {
      ...testLabSpec(recipe, system, members),
      ...(targetPath !== undefined && { targetPath }),
    };
  throw new UsageError(`the lab cannot start ${system} with ${members} members`, {
    code: 'bad-members',
    hint: `Set lock.members to ${possible.join(' or ')}.`,
  });
}

/** Programs often have the name of their Sentinel primary in their code, so the lab uses it too. */
export function labPrimaryName(target: Target | undefined): string | undefined {
  const name = target?.scheme.primaryNameOf?.(target) ?? '';
  return isPlainName(name) ? name : undefined;
}

/** The number of lock servers that the file describes. */
export async function describedMembers(
  { file, labRecipe }: LabsRequest,
  system: string,
): Promise<number> {
  return file.lock.members ?? topologyOf(await labRecipe(system), system).members[0];
}

export async function startLabFor(
  request: StartRequest,
  entry: LabEntry,
  undoing: Undoing,
): Promise<Lab> {
  const spec = await labSpecOf(request, entry);
  const { labRecipe, env, signal } = request;
  const lab = await startLab(await labRecipe(spec.system), spec, { env, signal });
  undoing.push(`lab ${lab.id}`, () => lab.stop());
  return lab;
}

/** The system of each server that the lab starts, by channel. */
export function labServersFor(request: LabsRequest): ReadonlyMap<string, string> {
  return new Map(
    [...temporaryServersFor(request)].filter(([channel]) => request.copied?.has(channel) !== true),
  );
}

/** The system of each temporary server that the test needs, by channel. */
export function temporaryServersFor({
  file,
  lockSystem,
  target,
}: Pick<LabsRequest, 'file' | 'lockSystem' | 'target'>): ReadonlyMap<string, string> {
  const systems = new Map<string, string>();
  if (target === undefined && lockSystem !== undefined) systems.set(lockChannel, lockSystem);
  for (const [name, dependency] of Object.entries(file.dependencies)) {
    const { type, url } = dependency;
    if (url === undefined && type !== 'process' && !isStub(dependency)) systems.set(name, type);
  }
  return systems;
}

/** @param meanwhile runs while the servers start @returns the labs, by channel */
export async function startLabs(
  request: StartRequest,
  undoing: Undoing,
  meanwhile?: () => Promise<unknown>,
): Promise<ReadonlyMap<string, Lab>> {
  const { env, onProgress, labRecipe, signal } = request;
  const servers = labServersFor(request);
  const systems = [...new Set(servers.values())];
  const recipes = new Set(await Promise.all(systems.map(labRecipe)));
  await installServers([...recipes], {
    env,
    signal,
    platform: process.platform,
    report: onProgress,
  });
  if (systems.length > 0) onProgress(`starting ${systems.join(', ')}`);
  const starts = [...servers].map(
    async (entry) => [entry[0], await startLabFor(request, entry, undoing)] as const,
  );
  // If one fails, the others must still be registered for cleanup.
  const [labs] = await allEnded([allEnded(starts), Promise.resolve(meanwhile?.())]);
  return new Map(labs);
}
