/**
 * Kills the lock's primary and promotes a replica. Sentinel does so automatically, and a Cluster
 * uses CLUSTER FAILOVER TAKEOVER. Otherwise, the fault promotes `replica` (default: the first) and
 * moves the primary's address to it. The fault is proven only if the promoted server lacks the
 * lock.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { notApplied } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import type { ObservedState } from '../../../chaos/protocol/protocol.ts';
import type { DeploymentServers } from '../../../chaos/drivers/driver.ts';
import type {
  ActiveFault,
  ServerFault,
  ServerFaultContext,
} from '../../../chaos/server-faults/fault.ts';
import {
  cannotChoose,
  factsOf,
  openReplicated,
  order,
  refusalAt,
  replicaOption,
  withoutReplicas,
  type DataServer,
  type Replicated,
  type ReplicationFacts,
  findPrimary,
  sharedOffset,
  observeAgain,
} from './redis-servers.ts';
import { untilTrue, untilFound } from '../../../platform/until-true.ts';

const promotedWithinMs = 20_000;
const confirmedWithinMs = 200;

/** Kills a server. Tests replace it to verify the evidence checks. */
export type PrimaryEnder = (servers: DeploymentServers, name: string) => Promise<void>;

/** @param kill replaces the default injector */
export function createLosePrimary(
  kill: PrimaryEnder = (servers, name) => servers.kill(name),
): ServerFault {
  return {
    name: 'lose-primary',
    title: 'kill the primary and promote a replica',
    options: z.strictObject(replicaOption),
    kind: 'instant',
    needsServers: 3,
    unavailable: (place, options) =>
      place.kind === 'redis-sentinel' && options['replica'] !== undefined
        ? 'with Sentinel, the promoted replica cannot be chosen'
        : (withoutReplicas(place) ?? cannotChoose(place, options)),
    live: () => "other clients' writes would also be lost; use crash-primary on live servers",
    undo: 'none: the servers end with the run',
    begin: (context) => beginLoss(context, kill),
  };
}

export const losePrimary: ServerFault = createLosePrimary();

async function beginLoss(context: ServerFaultContext, kill: PrimaryEnder): Promise<ActiveFault> {
  const nodes = await openReplicated(context);
  try {
    const held = await context.observer.state(context.lock);
    const before = await factsOf(nodes.primary.connection);
    await context.willDo(`${nodes.primary.name} killed`, { type: 'ends-with-run' });
    const { promoted, refusal, state } = await context.withoutPolling(() =>
      loseAndPromote(nodes, context, kill),
    );
    const after = await factsOf(promoted.connection);
    return {
      target: nodes.primary.name,
      evidence: [
        grantEvidence(nodes.primary, held, before, context),
        goneEvidence(nodes.primary, refusal, context),
        promotionEvidence(promoted, before, after, context),
        lostEvidence(promoted, state, context),
        ...(await followEvidence(nodes, promoted, context)),
      ],
      end: () => Promise.resolve([]),
    };
  } finally {
    nodes.close();
  }
}

interface Promotion {
  /** The error from connecting to the killed primary, or undefined if that succeeded. */
  readonly refusal: string | undefined;
  readonly promoted: DataServer;
  /** The lock's state on the promoted server, before any new acquire. */
  readonly state: ObservedState | undefined;
}

async function loseAndPromote(
  nodes: Replicated,
  context: ServerFaultContext,
  kill: PrimaryEnder,
): Promise<Promotion> {
  const { servers, primary, replicas } = nodes;
  const { target, signal } = context;
  await kill(servers, primary.name);
  const refusal = await refusalAt(target, primary.endpoint);
  if (target.kind === 'redis') await promoteByHand(nodes);
  if (target.kind === 'redis-cluster') {
    await order(replicas[0], 'CLUSTER', 'FAILOVER', 'TAKEOVER');
  }
  const promoted = await untilFound(() => findPrimary(replicas), promotedWithinMs, signal);
  if (promoted === undefined) {
    throw notApplied(`no replica was promoted within ${promotedWithinMs} ms`);
  }
  return { refusal, promoted, state: await observeAgain(context, promotedWithinMs) };
}

async function promoteByHand({ servers, primary, replicas, chosen }: Replicated): Promise<void> {
  const promoted = chosen ?? replicas[0];
  const { host, port } = promoted.endpoint;
  await order(promoted, 'REPLICAOF', 'NO', 'ONE');
  for (const other of replicas) {
    if (other !== promoted) await order(other, 'REPLICAOF', host, String(port));
  }
  await servers.moveAddress(primary.endpoint, promoted.endpoint);
}

function grantEvidence(
  { name }: DataServer,
  held: ObservedState,
  { offset }: ReplicationFacts,
  { nowNs }: ServerFaultContext,
): Evidence {
  return {
    source: 'observer',
    atNs: nowNs(),
    fact:
      held.kind === 'held'
        ? `${name} has the lock of ${held.owner}, after ${offset ?? '?'} bytes of writes`
        : `${name} has no holder of the lock`,
    proves: 'the primary had granted the lock',
    holds: held.kind === 'held',
  };
}

function goneEvidence(
  { name }: DataServer,
  refusal: string | undefined,
  { nowNs }: ServerFaultContext,
): Evidence {
  return {
    source: name,
    atNs: nowNs(),
    fact: refusal ?? `${name} still accepts connections`,
    proves: 'the primary is gone',
    holds: refusal !== undefined,
  };
}

function promotionEvidence(
  { name }: DataServer,
  before: ReplicationFacts,
  after: ReplicationFacts,
  { nowNs }: ServerFaultContext,
): Evidence {
  const others = isAnother(before, after);
  const had = sharedOffset(before, after);
  const lagged = had !== undefined && before.offset !== undefined && had < before.offset;
  return {
    source: name,
    atNs: nowNs(),
    fact:
      `${name} is ${after.role ?? 'unknown'}, run id and replication id ${others ? 'new' : 'as before'}; ` +
      `it had ${had ?? '?'} of ${before.offset ?? '?'} bytes of writes`,
    proves: `${name} was promoted without the primary's last writes`,
    holds: after.role === 'master' && others && lagged,
  };
}

function isAnother(before: ReplicationFacts, after: ReplicationFacts): boolean {
  const { runId, replicationId } = after;
  return runId !== undefined && runId !== before.runId && replicationId !== before.replicationId;
}

/** After a manual promotion, checks that the other replicas follow the new primary. */
async function followEvidence(
  { replicas }: Replicated,
  promoted: DataServer,
  { target, nowNs, signal }: ServerFaultContext,
): Promise<readonly Evidence[]> {
  // Sentinel reconfigures them later, one at a time.
  if (target.kind !== 'redis') return [];
  const others = replicas.filter((replica) => replica !== promoted);
  return Promise.all(
    others.map(async ({ name, connection }): Promise<Evidence> => {
      const follows = async (): Promise<boolean> => {
        const { role, follows: whom, linkUp } = await factsOf(connection);
        const there = role === 'slave' && linkUp && isDeepStrictEqual(whom, promoted.endpoint);
        return there && (await confirmedBy(others.length, promoted));
      };
      const holds = await untilTrue(follows, promotedWithinMs, signal);
      const fact = `${name} ${holds ? 'follows' : 'does not follow'} ${promoted.name}`;
      return { source: name, atNs: nowNs(), fact, proves: 'no other primary is left', holds };
    }),
  );
}

/** A connected replica may not count for WAIT yet, so require an actual acknowledgment. */
async function confirmedBy(count: number, { connection }: DataServer): Promise<boolean> {
  await connection.send('PUBLISH', 'fencepost-follow', '');
  const reply = await connection.send('WAIT', String(count), String(confirmedWithinMs));
  return reply.outcome === 'ok' && Number(reply.value) >= count;
}

function lostEvidence(
  { name }: DataServer,
  state: ObservedState | undefined,
  { nowNs }: ServerFaultContext,
): Evidence {
  const facts = {
    absent: 'does not have the lock',
    held: 'has the lock: nothing was lost',
    none: 'could not be queried for the lock',
  };
  return {
    source: 'observer',
    atNs: nowNs(),
    fact: `${name} ${facts[state?.kind ?? 'none']}`,
    proves: 'the grant was lost with the primary',
    holds: state?.kind === 'absent',
  };
}
