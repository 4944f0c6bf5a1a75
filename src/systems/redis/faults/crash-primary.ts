/**
 * Kills the lock's primary, waits for a promotion and restarts the old primary as a replica. Unlike
 * lose-primary, it does not require the lock to be lost. That depends on replication, and the
 * invariants check the result.
 */
import { z } from 'zod';
import { notApplied } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import { displayEndpoint } from '../../../domain/target.ts';
import type { ObservedState } from '../../../chaos/protocol/protocol.ts';
import { isNamed } from './failover.ts';
import type { Fault, FaultContext } from '../../../scenario-run/faults/fault.ts';
import type { ActiveFault, FaultPlace } from '../../../chaos/server-faults/fault.ts';
import { infoOf, isWatched } from './one-redis.ts';
import {
  factsOf,
  isFollowing,
  openReplicated,
  refusalAt,
  withoutReplicas,
  type DataServer,
  type ReplicationFacts,
  type Replicated,
  findPrimary,
  observeAgain,
} from './redis-servers.ts';
import { untilTrue } from '../../../platform/until-true.ts';

const withinMsByDefault = 60_000;
/** Timeout for replicas to catch up and for the append-only file to be complete. */
const inStepWithinMs = 5000;

/** Kills and restarts the primary. Tests replace it to verify the evidence checks. */
interface PrimaryCrasher {
  kill(nodes: Replicated): Promise<void>;
  bringBack(nodes: Replicated): Promise<void>;
}

const byKilling: PrimaryCrasher = {
  kill: ({ servers, primary }) => servers.kill(primary.name),
  bringBack: ({ servers, primary }) => servers.start(primary.name, { empty: false }),
};

/**
 * @param broken overrides for the default injector
 * @param withinMs timeout for each state change
 */
export function createCrashPrimary(
  broken: Partial<PrimaryCrasher> = {},
  withinMs = withinMsByDefault,
): Fault {
  return {
    name: 'crash-primary',
    title: 'kill the primary, wait for a failover, and restart it as a replica',
    options: z.strictObject({}),
    kind: 'instant',
    needsServers: 3,
    unavailable,
    live: ({ kind }) => (kind === 'redis' ? ['kill', 'start', 'promote'] : ['kill', 'start']),
    undo: 'restart the killed server with its data; the new primary remains',
    begin: (context) => beginCrash(context, { ...byKilling, ...broken }, withinMs),
  };
}

export const crashPrimary: Fault = createCrashPrimary();

function unavailable(place: FaultPlace): string | undefined {
  if (place.kind === 'redis' && place.live === undefined) {
    return 'automatic failover requires Sentinel or Cluster';
  }
  return withoutReplicas(place);
}

async function beginCrash(
  context: FaultContext,
  crasher: PrimaryCrasher,
  withinMs: number,
): Promise<ActiveFault> {
  const { target, signal } = context;
  const nodes = await openReplicated(context);
  const { primary, servers } = nodes;
  try {
    if (servers.shared) await requireKeptData(nodes, context);
    const before = await factsOf(primary.connection);
    await context.willDo(`primary ${primary.name} killed`, { type: 'ends-with-run' });
    return await context.withoutPolling(async () => {
      await crasher.kill(nodes);
      const refusal = await refusalAt(target, primary.endpoint);
      if (target.kind === 'redis') await promoteFurthest(nodes, refusal);
      const promoted = await promotedOf(nodes, context, withinMs);
      const state = await observeAgain(context, withinMs);
      await crasher.bringBack(nodes);
      const follows = async (): Promise<boolean> => {
        const now = await factsOf(primary.connection);
        return now.role === 'slave' && now.linkUp && isFollowing(now, promoted.endpoint, target);
      };
      const back = await untilTrue(follows, withinMs, signal);
      const after = await factsOf(primary.connection);
      const restarted = after.runId !== undefined && after.runId !== before.runId;
      return {
        target: primary.name,
        evidence: [
          goneEvidence(primary, refusal, restarted, context),
          placeEvidence(promoted, state, context),
          backEvidence(primary, promoted, back ? undefined : placeOf(after), context),
        ],
        end: () => Promise.resolve([]),
      };
    });
  } finally {
    nodes.close();
  }
}

/**
 * Protects other clients' data: the primary must have it on disk, and every replica must be in
 * sync, because any of them may be promoted.
 */
async function requireKeptData(
  { primary, replicas }: Replicated,
  { target, signal }: FaultContext,
): Promise<void> {
  if (!(await untilTrue(() => isOnDisk(primary), inStepWithinMs, signal, 250))) {
    const risk = 'the server could restart without its data';
    throw notApplied(`${primary.name} has no complete append-only file: ${risk}`);
  }
  if (target.kind === 'redis' && (await isWatched(primary.connection))) {
    throw notApplied(
      `a Sentinel may be monitoring ${primary.name}: use a redis+sentinel:// target`,
    );
  }
  const { offset: had } = await factsOf(primary.connection);
  for (const { name, connection } of replicas) {
    const inStep = async (): Promise<boolean> => {
      const { linkUp, offset } = await factsOf(connection);
      return linkUp && had !== undefined && offset !== undefined && offset >= had;
    };
    if (await untilTrue(inStep, inStepWithinMs, signal)) continue;
    throw notApplied(
      `${name} is not in sync with ${primary.name}: other clients' writes could be lost`,
    );
  }
}

/** During a rewrite, the append-only file may lack data from before it was enabled. */
async function isOnDisk({ connection }: DataServer): Promise<boolean> {
  const info = await infoOf(connection);
  const rewritten =
    info('aof_rewrite_in_progress') === '0' && info('aof_rewrite_scheduled') === '0';
  return info('aof_enabled') === '1' && info('aof_last_write_status') === 'ok' && rewritten;
}

/**
 * Promotes the most up-to-date replica, but only if the old primary is down.
 * @param refusal the old primary's connection error
 */
async function promoteFurthest(
  { primary, replicas, servers }: Replicated,
  refusal: string | undefined,
): Promise<void> {
  if (refusal === undefined) {
    throw notApplied(`${primary.name} accepts connections again, so no replica is promoted`);
  }
  let furthest: { readonly name: string; readonly offset: bigint } | undefined;
  for (const { name, connection } of replicas) {
    const { offset } = await factsOf(connection);
    if (offset === undefined || (furthest !== undefined && offset <= furthest.offset)) continue;
    furthest = { name, offset };
  }
  if (furthest === undefined) throw notApplied('no replica answers');
  await servers.promote?.(furthest.name);
}

async function promotedOf(
  { replicas }: Replicated,
  context: FaultContext,
  withinMs: number,
): Promise<DataServer> {
  let promoted: DataServer | undefined;
  const found = async (): Promise<boolean> => {
    promoted = await findPrimary(replicas);
    return promoted !== undefined && (await isNamed(promoted, context));
  };
  await untilTrue(found, withinMs, context.signal);
  if (promoted !== undefined) return promoted;
  throw notApplied(`no replica was promoted within ${withinMs} ms`);
}

function goneEvidence(
  { name }: DataServer,
  refusal: string | undefined,
  restarted: boolean,
  { nowNs }: FaultContext,
): Evidence {
  const since = `its run id is ${restarted ? 'new' : 'unchanged or unknown'}`;
  return {
    source: name,
    atNs: nowNs(),
    fact: `${refusal ?? `${name} still accepted connections`}; ${since}`,
    proves: 'the primary died',
    holds: refusal !== undefined && restarted,
  };
}

function placeEvidence(
  { name }: DataServer,
  state: ObservedState | undefined,
  { nowNs }: FaultContext,
): Evidence {
  const held = state?.kind === 'held' ? `has the lock of ${state.owner}` : 'does not have the lock';
  return {
    source: 'observer',
    atNs: nowNs(),
    fact:
      state === undefined ? `${name} could not be queried` : `${name} is the primary and ${held}`,
    proves: 'a replica was promoted',
    holds: state !== undefined,
  };
}

/** @param elsewhere the server's state, if it does not follow the promoted one */
function backEvidence(
  { name }: DataServer,
  promoted: DataServer,
  elsewhere: string | undefined,
  { nowNs }: FaultContext,
): Evidence {
  return {
    source: name,
    atNs: nowNs(),
    fact:
      elsewhere === undefined
        ? `${name} follows ${promoted.name}`
        : `${name} does not follow ${promoted.name}: it ${elsewhere}`,
    proves: 'the server has recovered, and there is one primary',
    holds: elsewhere === undefined,
  };
}

function placeOf({ role, follows, linkUp }: ReplicationFacts): string {
  if (role === undefined) return 'does not answer';
  if (follows === undefined) return 'leads';
  return `follows ${displayEndpoint(follows)}, link ${linkUp ? 'up' : 'down'}`;
}
