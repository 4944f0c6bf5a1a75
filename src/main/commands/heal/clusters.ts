/** The part of `heal` that needs no journal: it checks the clusters that the contexts describe. */
import { contextSource, withEveryEntryPoint } from '../../../chaos/drivers/live.ts';
import type { ServerSource } from '../../../chaos/drivers/server-source.ts';
import { isAnswering } from '../../../chaos/drivers/server-state.ts';
import {
  clusterProblems,
  healCluster,
  readEvidence,
  type ClusterEvidence,
} from '../../../chaos/heal-cluster.ts';
import { dataLoss } from '../../../chaos/drivers/witness.ts';
import { problemTexts, witnessKey } from '../../../chaos/protocol/cluster-access.ts';
import type { ChaosSystems } from '../../../chaos/protocol/systems.ts';
import { listJournals } from '../../../chaos/recovery/undo-journal.ts';
import { expectedError, TargetError, UsageError } from '../../../base/domain/errors.ts';
import { safeStepsText } from '../../../chaos/model/cluster-report.ts';
import { readHealth } from '../../../chaos/server-faults/preflight.ts';
import { sharesEndpoint } from '../../../base/domain/target.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { ContextsFile } from '../../../cli/config/contexts-file.ts';
import type { Context } from '../../../cli/config/contexts-schema.ts';
import { contextPassword, requireCustomCommands } from '../../../cli/contexts.ts';
import type { Io } from '../../../cli/io.ts';
import { secretsFrom } from '../../../chaos/recovery/secrets.ts';
import { oweRestoration } from '../../../base/platform/owed-restoration.ts';
import { packageFile } from '../../../base/platform/package-files.ts';

/** An item of `clusters` in the JSON. */
export interface ClusterState {
  readonly context: string;
  /** `in-sync` is less than `whole`: the servers answer and are in sync, but something was not checked. */
  readonly state: 'whole' | 'in-sync' | 'not-whole' | 'unknown';
  readonly problems: readonly string[];
  readonly unchecked?: readonly string[];
  /** What an operator can do without losing data, in order. */
  readonly safeSteps?: readonly string[];
}

interface Healing {
  readonly systems: ChaosSystems;
  readonly file: ContextsFile;
  readonly io: Io;
}

function hasCommands({ chaosAllowed, servers, faults, failover }: Context): boolean {
  return chaosAllowed && (servers.length + faults.length > 0 || failover !== undefined);
}

/**
 * Only reads, and runs none of the commands. A cluster that a journal still names is left to it.
 * @param hasUndone a server that has just been brought back needs time to catch up
 */
export function checkClusters(
  healing: Healing,
  hasUndone: boolean,
): Promise<readonly ClusterState[]> {
  const { systems, file, io } = healing;
  const journaled = listJournals(io.env).flatMap(({ live }) =>
    live ? systems.parseTarget(live.target) : [],
  );
  const check = async (context: Context): Promise<ClusterState> => {
    const source = await openSource(context, healing);
    const answers = await Promise.all(source.members.map((one) => isAnswering(source, one)));
    if (!answers.includes(true))
      throw new TargetError('no server answers from here', { code: 'target-unreachable' });
    if (hasUndone) await readHealth(source, source.recoveryMs, io.signal);
    return stateOf(context, await readEvidence(source));
  };
  return Promise.all(
    [...file.byName.values()]
      .filter(
        (one) => hasCommands(one) && !journaled.some((used) => sharesEndpoint(one.target, used)),
      )
      .map((context) => check(context).catch((error: unknown) => notChecked(context, error))),
  );
}

/** @throws {UsageError} unless the context has commands, also for each server that is to be started */
function usableContext(name: string, starts: readonly string[], file: ContextsFile): Context {
  const context = file.byName.get(name);
  if (context === undefined || !hasCommands(context)) {
    const usable = [...file.byName.values()].filter(hasCommands).map((one) => one.name);
    throw new UsageError(`there is no context "${name}" with \`chaos\` and server commands`, {
      code: 'unknown-context',
      hint: `such contexts: ${usable.join(', ') || 'none'} (${packageFile('docs/guides/staging.md')})`,
    });
  }
  requireCustomCommands(context, file);
  const startable = context.servers.filter(({ hooks }) => hooks.start).map((one) => one.name);
  const unknown = starts.find((one) => !startable.includes(one));
  if (unknown === undefined) return context;
  throw new UsageError(`context ${name} has no server "${unknown}" with a \`start\` command`, {
    code: 'unknown-server',
    hint: `such servers: ${startable.join(', ') || 'none'}`,
  });
}

/**
 * @param starts the servers to start even if no run has stopped them
 * @throws {UsageError} the context has no commands @throws {TargetError} a run is active there
 */
export async function repairCluster(
  name: string,
  starts: readonly string[],
  healing: Healing,
): Promise<ClusterState> {
  const { systems, file, io } = healing;
  const context = usableContext(name, starts, file);
  const found = await openSource(context, healing);
  const source = { ...found, target: await withEveryEntryPoint(found) };
  const faults = context.faults.map((fault) => fault.name);
  const onNote = (note: string): void => {
    io.err(`fencepost: ${printable(note)}\n`);
  };
  const request = { faults, starts, signal: io.signal, onNote };
  const onEnd = oweRestoration();
  const repair = await healCluster(systems, source, request).catch(expectedError);
  if (!(repair instanceof Error) || repair.code === 'target-in-use') onEnd();
  if (repair instanceof Error) {
    // An active run keeps nothing from being healed if the cluster is whole.
    if (repair.code !== 'target-in-use' || (await clusterProblems(source, faults)).length > 0)
      throw repair;
    onNote(`nothing was changed: ${repair.message}`);
    return stateOf(context, {
      problems: [],
      unchecked: ['its data, because a run is active there'],
    });
  }
  const { safeSteps } = repair;
  const problems = [...repair.problems, ...unfinishedCommands(context, healing)];
  if (problems.length > 0)
    return {
      ...stateOf(context, { problems, unchecked: [] }),
      ...(safeSteps.length > 0 && { safeSteps }),
    };
  // Only a working cluster shows the members that the context omits.
  return withMembers(source, context)
    .then(async (all) => {
      if (all.members.length > source.members.length)
        await readHealth(all, all.recoveryMs, io.signal);
      return stateOf(context, await readEvidence(all));
    })
    .catch((error: unknown) => notChecked(context, error));
}

/** A cluster can look whole while a command of a run on this machine is still to take effect. */
function unfinishedCommands({ target }: Context, { systems, io }: Healing): readonly string[] {
  return listJournals(io.env)
    .filter(({ live }) => live && sharesEndpoint(target, systems.parseTarget(live.target)))
    .flatMap(({ pending }) => pending)
    .filter(({ undo }) => undo.type === 'late-command' || undo.type === 'await-command')
    .map(({ what }) => `the ${what} may still take effect`);
}

async function openSource(context: Context, { systems, file, io }: Healing): Promise<ServerSource> {
  const access = await systems.supportOf(context.target.kind).cluster?.();
  if (access === undefined)
    throw new UsageError(`${context.target.kind} has no server faults`, {
      code: 'fault-unavailable',
    });
  const password =
    (await contextPassword(context.password, context, file, io)) ?? secretsFrom(io.env).password;
  return withMembers({ access, target: { ...context.target, password } }, context);
}

async function withMembers(
  { access, target }: Pick<ServerSource, 'access' | 'target'>,
  context: Context,
): Promise<ServerSource> {
  const permissions = { ...context, context: context.name, allowed: [] };
  const found = await contextSource(target, access, permissions).catch(expectedError);
  return found instanceof Error
    ? contextSource(target, access, permissions, context.servers)
    : found;
}

function stateOf({ name }: Context, { problems, unchecked }: ClusterEvidence): ClusterState {
  if (unchecked.length > 0) return { context: name, state: 'in-sync', problems, unchecked };
  return { context: name, state: problems.length === 0 ? 'whole' : 'not-whole', problems };
}

function notChecked({ name }: Context, error: unknown): ClusterState {
  return { context: name, state: 'unknown', problems: [expectedError(error).message] };
}

export function needsRepair({ state }: ClusterState): boolean {
  return state === 'not-whole' || state === 'unknown';
}

/** @param wasRepaired the context's commands have been run */
export function clusterLine(
  { context, state, problems, unchecked = [], safeSteps }: ClusterState,
  wasRepaired: boolean,
): string {
  const subject = `the cluster of context ${context}`;
  if (state === 'whole') return `${subject} is whole`;
  if (state === 'in-sync')
    return `the servers of ${subject} answer and are in sync. Not checked: ${unchecked.join('; ')}`;
  const remedy = wasRepaired
    ? 'Correct its commands, or repair the servers yourself'
    : `To restore it, repeat this command with --context ${shellQuote(context)}`;
  if (problems.join() === problemTexts({ problems: [dataLoss] }).join())
    return `${subject} is NOT WHOLE: ${problems.join()}. Restore the data or accept its loss, and then delete the key ${witnessKey}`;
  const verdict = state === 'unknown' ? 'was NOT CHECKED' : 'is NOT WHOLE';
  return `${subject} ${verdict}: ${problems.join('; ')}. ${safeSteps ? safeStepsText(safeSteps) : remedy}`;
}
