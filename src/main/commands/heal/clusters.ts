/** The part of `heal` that needs no journal: it checks the clusters that the contexts describe. */
import { contextSource, withEveryEntryPoint } from '../../../chaos/drivers/live.ts';
import type { ServerSource } from '../../../chaos/drivers/server-source.ts';
import { isAnswering } from '../../../chaos/drivers/server-state.ts';
import { clusterProblems, healCluster } from '../../../chaos/heal-cluster.ts';
import { problemTexts } from '../../../chaos/protocol/cluster-access.ts';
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
import { packageFile } from '../../../base/platform/package-files.ts';

/** An item of `clusters` in the JSON. */
export interface ClusterState {
  readonly context: string;
  readonly state: 'whole' | 'not-whole' | 'unknown';
  readonly problems: readonly string[];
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
    const withinMs = hasUndone ? source.recoveryMs : 0;
    return stateOf(context, problemTexts(await readHealth(source, withinMs, io.signal)));
  };
  return Promise.all(
    [...file.byName.values()]
      .filter(
        (one) => hasCommands(one) && !journaled.some((used) => sharesEndpoint(one.target, used)),
      )
      .map((context) =>
        check(context).catch((error: unknown): ClusterState => {
          return {
            context: context.name,
            state: 'unknown',
            problems: [expectedError(error).message],
          };
        }),
      ),
  );
}

/** @throws {UsageError} the context has no commands @throws {TargetError} a run is active there */
export async function repairCluster(name: string, healing: Healing): Promise<ClusterState> {
  const { systems, file, io } = healing;
  const context = file.byName.get(name);
  if (context === undefined || !hasCommands(context)) {
    const usable = [...file.byName.values()].filter(hasCommands).map((one) => one.name);
    throw new UsageError(`there is no context "${name}" with \`chaos\` and server commands`, {
      code: 'unknown-context',
      hint: `such contexts: ${usable.join(', ') || 'none'} (${packageFile('docs/guides/staging.md')})`,
    });
  }
  requireCustomCommands(context, file);
  const found = await openSource(context, healing);
  const source = { ...found, target: await withEveryEntryPoint(found) };
  const faults = context.faults.map((fault) => fault.name);
  const onNote = (note: string): void => {
    io.err(`fencepost: ${printable(note)}\n`);
  };
  const host = { signal: io.signal, onNote };
  const repair = await healCluster(systems, source, faults, host).catch(expectedError);
  if (repair instanceof Error) {
    // An active run keeps nothing from being healed if the cluster is whole.
    if (repair.code !== 'target-in-use' || (await clusterProblems(source, faults)).length > 0)
      throw repair;
    onNote(`nothing was changed: ${repair.message}`);
    return stateOf(context, []);
  }
  const { problems, safeSteps, hasWitness } = repair;
  if (problems.length === 0 && !hasWitness)
    onNote('no run has left a witness on this cluster, so only its servers were checked');
  return { ...stateOf(context, problems), ...(safeSteps.length > 0 && { safeSteps }) };
}

async function openSource(context: Context, { systems, file, io }: Healing): Promise<ServerSource> {
  const access = await systems.supportOf(context.target.kind).cluster?.();
  if (access === undefined)
    throw new UsageError(`${context.target.kind} has no server faults`, {
      code: 'fault-unavailable',
    });
  const password =
    (await contextPassword(context.password, context, file, io)) ?? secretsFrom(io.env).password;
  const target = { ...context.target, password };
  const permissions = { ...context, context: context.name, allowed: [] };
  const found = await contextSource(target, access, permissions).catch(expectedError);
  return found instanceof Error
    ? contextSource(target, access, permissions, context.servers)
    : found;
}

function stateOf({ name }: Context, problems: readonly string[]): ClusterState {
  return { context: name, state: problems.length === 0 ? 'whole' : 'not-whole', problems };
}

/** @param wasRepaired the context's commands have been run */
export function clusterLine(
  { context, state, problems, safeSteps }: ClusterState,
  wasRepaired: boolean,
): string {
  const subject = `the cluster of context ${context}`;
  if (state === 'whole') return `${subject} is whole`;
  const remedy = wasRepaired
    ? 'Correct its commands, or repair the servers yourself'
    : `To restore it, repeat this command with --context ${shellQuote(context)}`;
  const verdict = state === 'unknown' ? 'was NOT CHECKED' : 'is NOT WHOLE';
  return `${subject} ${verdict}: ${problems.join('; ')}. ${safeSteps ? safeStepsText(safeSteps) : remedy}`;
}
