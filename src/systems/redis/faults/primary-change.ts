/** What the faults that replace a primary share: the promotion, the wait for it, and its evidence. */
import { observeAgain, pollIntervalMs } from '../../../chaos/server-faults/effects.ts';
import type {
  FaultAction,
  FaultPlace,
  ServerFaultContext,
} from '../../../chaos/server-faults/fault.ts';
import {
  canPromote,
  failoverMeansOf,
  promotesByCommand,
} from '../../../chaos/drivers/server-source.ts';
import type { ObservedState } from '../../../chaos/protocol/protocol.ts';
import { isKilledAfterFailover } from '../../../chaos/protocol/survival.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { expectedError, notApplied } from '../../../base/domain/errors.ts';
import type { Endpoint, TargetKind } from '../../../base/domain/target.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import { connectToTarget } from '../client/routing.ts';
import {
  faultClient,
  factsOf,
  withoutReplicas,
  type Replicated,
  type ReplicationFacts,
  type DataServer,
} from './redis-servers.ts';
import { majoritySentinels } from './sentinels.ts';
import { lacksReplicas } from './probe-writes.ts';

/** A primary counts its good replicas once a second. */
const replicaCountMs = 2000;

/** The primary that clients reach after a fault. */
export interface Successor {
  readonly name: string;
  readonly facts: ReplicationFacts;
  /** The lock as it has it, before any new acquire. */
  readonly state: ObservedState;
}

/** Sentinel and Cluster elect a primary. Behind a single address, the context's command does. */
export function promotion(kind: TargetKind): readonly FaultAction[] {
  return kind === 'redis' ? [['promote', 'replica']] : [];
}

/** The lab moves an address by taking over the old primary's port, so that server cannot return. */
export function withoutRejoin(place: FaultPlace): string | undefined {
  return place.kind === 'redis' && (place.live ?? place.copy) === undefined
    ? 'in the lab, this fault requires Sentinel or Cluster'
    : withoutReplicas(place);
}

/**
 * Stops the primary, and only then thaws its replicas, so that they receive nothing more from it.
 * A live one could restart empty, so it stays frozen until it has a successor, like a lost host.
 */
export async function killPrimary(
  nodes: Replicated,
  before: ReplicationFacts,
  context: ServerFaultContext,
): Promise<void> {
  const { servers, primary, replicas } = nodes;
  const { frozen, source } = servers;
  const replace = async (): Promise<void> => {
    await servers.recover(frozen);
    await promoteIfManual(nodes);
  };
  const set = { replicas: replicas.map(({ name }) => name) };
  if (
    servers.isCopiedPrimary(primary.name) &&
    isKilledAfterFailover(set, failoverMeansOf(source))
  ) {
    return servers.killWhenReplaced(primary.name, async () => {
      await replace();
      await requireSuccessor(nodes, before, context);
    });
  }
  await servers.kill(primary.name);
  return replace();
}

export function canFailOver({ replicas, servers: { source } }: Replicated): boolean {
  return replicas.length > 0 && canPromote(source);
}

/** Promotes the chosen replica or the most current one, unless the old primary answers again. */
export async function promoteIfManual({
  servers,
  primary,
  replicas,
  chosen,
}: Replicated): Promise<void> {
  if (!promotesByCommand(servers.source)) return;
  let best: { readonly name: string; readonly offset: bigint } | undefined;
  for (const { name, connection } of chosen === undefined ? replicas : [chosen]) {
    const { offset } = await factsOf(connection);
    if (offset !== undefined && offset > (best?.offset ?? -1n)) best = { name, offset };
  }
  if (best !== undefined && !(await servers.answers(primary.name)))
    await servers.promote(best.name);
}

/**
 * Waits until every entry point on the majority's side leads clients to the same new process. That
 * can also be the old primary after a restart. @returns undefined if the time is up
 */
export async function awaitSuccessor(
  nodes: Replicated,
  before: ReplicationFacts,
  context: ServerFaultContext,
): Promise<Successor | undefined> {
  const { members, recoveryMs, target } = nodes.servers.source;
  const survivors = members.filter(({ name }) => name !== nodes.primary.name);
  const entries =
    target.kind === 'redis-cluster' ? survivors.map(({ endpoint }) => endpoint) : target.endpoints;
  let views: ReplicationFacts[] = [];
  const isAgreed = async (): Promise<boolean> => {
    views = [];
    for (const seed of target.kind === 'redis-sentinel'
      ? await majoritySentinels(target)
      : entries) {
      const view = await primaryThrough(seed, context);
      if (view?.role !== 'master' || view.runId === before.runId) return false;
      views.push(view);
    }
    return new Set(views.map(({ runId }) => runId)).size === 1;
  };
  const { leftMs } = nodes.servers.failoverTime(nodes.primary.name);
  if (!(await untilTrue(isAgreed, leftMs, context.signal, pollIntervalMs))) return undefined;
  const [facts] = views;
  const state = await observeAgain(context, recoveryMs);
  return facts && state && { name: await nameOf(facts, nodes), facts, state };
}

/** @throws {FaultNotApplied} if there is none in time */
export async function requireSuccessor(
  nodes: Replicated,
  before: ReplicationFacts,
  context: ServerFaultContext,
): Promise<Successor> {
  const { servers, primary } = nodes;
  const { limitMs } = servers.failoverTime(primary.name);
  const successor = await awaitSuccessor(nodes, before, context);
  if (successor !== undefined) return successor;
  const remedy =
    limitMs < servers.source.recoveryMs
      ? 'check the election, because a primary is not left frozen for longer. If `freeze` pauses a sentinel too, grant +info on the sentinels'
      : 'raise `recovery` in the context';
  throw notApplied(
    `clients were not led to a new primary within ${formatDuration(limitMs)}`,
    `check the servers' logs; on a live cluster whose failover takes longer, ${remedy}`,
  );
}

/**
 * Under `min-replicas-to-write`, a new primary refuses writes until enough replicas follow it.
 * @returns false if it still does with all the replicas that are left
 */
export async function untilWritable(
  { connection }: DataServer,
  { replicas, servers }: Replicated,
  signal: AbortSignal,
): Promise<boolean> {
  const isWritable = async (): Promise<boolean> => !(await lacksReplicas(connection));
  const isSettled = async (): Promise<boolean> => {
    const { links = [] } = await factsOf(connection);
    return links.filter(({ isOnline }) => isOnline).length >= replicas.length - 1 || isWritable();
  };
  await untilTrue(isSettled, servers.source.recoveryMs, signal, pollIntervalMs);
  return untilTrue(isWritable, replicaCountMs, signal, pollIntervalMs);
}

async function primaryThrough(
  seed: Endpoint,
  { target, lock }: ServerFaultContext,
): Promise<ReplicationFacts | undefined> {
  const connection = await connectToTarget(faultClient({ ...target, endpoints: [seed] })).catch(
    expectedError,
  );
  if (connection instanceof Error) return undefined;
  try {
    const primary = await connection.pin(lock);
    // A server that is loading, or does not serve the slot yet, refuses this.
    return (await primary.send('EXISTS', lock)).outcome === 'ok'
      ? await factsOf(primary)
      : undefined;
  } finally {
    connection.close();
  }
}

async function nameOf(
  { runId }: ReplicationFacts,
  { replicas, primary }: Replicated,
): Promise<string> {
  for (const { name, connection } of [...replicas, primary]) {
    if ((await factsOf(connection)).runId === runId) return name;
  }
  return 'another server';
}

/** What became of the lock, to follow a sentence about the successor. */
export function lockFate(before: ObservedState, { state }: Successor): string {
  if (before.kind === 'absent') return 'the lock was free';
  return state.kind === 'held' && state.owner === before.owner
    ? 'the lock survived'
    : 'the lock is gone';
}

export function elapsedText(sinceMs: number): string {
  return formatDuration(performance.now() - sinceMs);
}
