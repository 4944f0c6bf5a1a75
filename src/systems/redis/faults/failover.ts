/**
 * A graceful failover through Sentinel or CLUSTER FAILOVER. The old primary keeps running as a
 * replica. No writes may be lost, so the lock must keep its holder.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { notApplied } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import { reachableAt, type Endpoint, type Target } from '../../../domain/target.ts';
import type { ObservedState } from '../../../chaos/protocol/protocol.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import type { Fault, FaultContext } from '../../../scenario-run/faults/fault.ts';
import type { ActiveFault } from '../../../chaos/server-faults/fault.ts';
import {
  factsOf,
  isFollowing,
  openReplicated,
  order,
  withoutReplicas,
  type DataServer,
  type Replicated,
  type ReplicationFacts,
  sharedOffset,
  observeAgain,
} from './redis-servers.ts';
import { untilTrue } from '../../../platform/until-true.ts';
import { items } from '../client/replies.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { sentinelConnection } from '../client/routing.ts';
import { primaryNameOf } from '../target.ts';

/** Starts the failover. Tests replace it to verify the evidence checks. */
export type FailoverStarter = (nodes: Replicated, context: FaultContext) => Promise<void>;

const byCommand: FailoverStarter = async ({ replicas }, { target }) => {
  if (target.kind === 'redis-cluster') return order(replicas[0], 'CLUSTER', 'FAILOVER');
  const [endpoint] = target.endpoints;
  const connection = sentinelAt(target, endpoint);
  try {
    const sentinel = { name: 'the first sentinel', endpoint, connection };
    await order(sentinel, 'SENTINEL', 'FAILOVER', primaryNameOf(target));
  } finally {
    connection.close();
  }
};

function sentinelAt(target: Target, endpoint: Endpoint): ServerConnection {
  return sentinelConnection({ target, requestTimeoutMs, clientName: 'fencepost-fault' }, endpoint);
}

/** Whether every sentinel reports this server as primary. True without Sentinel. */
export async function isNamed(
  { endpoint }: DataServer,
  { target }: FaultContext,
): Promise<boolean> {
  if (target.kind !== 'redis-sentinel') return true;
  const named = target.endpoints.map(async (sentinel) => {
    const connection = sentinelAt(target, sentinel);
    const reply = await connection.send(
      'SENTINEL',
      'GET-MASTER-ADDR-BY-NAME',
      primaryNameOf(target),
    );
    connection.close();
    const [host, port] = reply.outcome === 'ok' ? items(reply.value) : [];
    const announced = { host: String(host), port: Number(port) };
    return isDeepStrictEqual(reachableAt(target, announced), endpoint);
  });
  return (await Promise.all(named)).every((right) => right);
}

/** Sentinel turns the old primary into a replica ten seconds after it has promoted another. */
const withinMsByDefault = 60_000;

/**
 * @param start replaces the default injector
 * @param withinMs timeout for each state change
 */
export function createFailover(start = byCommand, withinMs = withinMsByDefault): Fault {
  return {
    name: 'failover',
    title: 'fail over to a fully synchronized replica',
    options: z.strictObject({}),
    kind: 'instant',
    needsServers: 3,
    unavailable: (place) =>
      place.kind === 'redis'
        ? 'clients need Sentinel or Cluster to discover a new primary'
        : withoutReplicas(place),
    live: ({ kind }) =>
      kind === 'redis-sentinel'
        ? "during a Sentinel failover, other clients' writes to the old primary are lost"
        : [],
    undo: 'nothing to undo: all servers keep running, and the new primary remains',
    begin: (context) => beginFailover(context, start, withinMs),
  };
}

export const failover: Fault = createFailover();

async function beginFailover(
  context: FaultContext,
  start: FailoverStarter,
  withinMs: number,
): Promise<ActiveFault> {
  const { observer, lock, signal } = context;
  const nodes = await openReplicated(context);
  const { primary, replicas } = nodes;
  try {
    const held = await observer.state(lock);
    const before = await factsOf(primary.connection);
    await context.willDo(`failover of ${primary.name}`, { type: 'ends-with-run' });
    return await context.withoutPolling(async () => {
      await start(nodes, context);
      let promoted: DataServer | undefined;
      const isOver = async (): Promise<boolean> => {
        const old = await factsOf(primary.connection);
        promoted = replicas.find(({ endpoint }) => isFollowing(old, endpoint, context.target));
        if (promoted === undefined || !old.linkUp) return false;
        const leads = (await factsOf(promoted.connection)).role === 'master';
        return leads && (await isNamed(promoted, context));
      };
      const over = await untilTrue(isOver, withinMs, signal);
      if (!over || promoted === undefined) {
        throw notApplied(`${primary.name} did not hand over within ${withinMs} ms`);
      }
      const state = await observeAgain(context, withinMs);
      const evidence = [
        await rolesEvidence(primary, promoted, before, context),
        await historyEvidence(promoted, before, context),
        keptEvidence(promoted, held, state, context),
      ];
      return { target: primary.name, evidence, end: () => Promise.resolve([]) };
    });
  } finally {
    nodes.close();
  }
}

async function rolesEvidence(
  old: DataServer,
  promoted: DataServer,
  before: ReplicationFacts,
  { nowNs }: FaultContext,
): Promise<Evidence> {
  const [left, now] = [await factsOf(old.connection), await factsOf(promoted.connection)];
  const alive = left.runId !== undefined && left.runId === before.runId;
  return {
    source: `${old.name} and ${promoted.name}`,
    atNs: nowNs(),
    fact:
      `${promoted.name} is ${now.role ?? 'unknown'}, ${old.name} is its replica, ` +
      `its run id ${alive ? 'as before' : 'new'}`,
    proves: 'the failover completed without a restart',
    holds: before.role === 'master' && now.role === 'master' && alive,
  };
}

async function historyEvidence(
  promoted: DataServer,
  before: ReplicationFacts,
  { nowNs }: FaultContext,
): Promise<Evidence> {
  const had = sharedOffset(before, await factsOf(promoted.connection));
  const all = had !== undefined && before.offset !== undefined && had >= before.offset;
  return {
    source: promoted.name,
    atNs: nowNs(),
    fact: `${promoted.name} continues from replication offset ${had ?? '?'}; the primary was at ${before.offset ?? '?'}`,
    proves: `${promoted.name} had every write of the old primary`,
    holds: all,
  };
}

function keptEvidence(
  { name }: DataServer,
  held: ObservedState,
  state: ObservedState | undefined,
  { nowNs }: FaultContext,
): Evidence {
  const same = held.kind === 'held' && state?.kind === 'held' && state.owner === held.owner;
  const now = state?.kind === 'held' ? `has the lock of ${state.owner}` : 'does not have the lock';
  return {
    source: 'observer',
    atNs: nowNs(),
    fact: state === undefined ? `${name} could not be queried for the lock` : `${name} ${now}`,
    proves: 'the new primary has the grant',
    holds: same,
  };
}
