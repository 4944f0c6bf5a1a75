/** The two sides of a partition on Sentinel and Cluster. The isolated primary goes on granting locks. */
import { isDeepStrictEqual } from 'node:util';
import type { Member } from '../../../chaos/protocol/cluster-access.ts';
import type { ServerFaultContext } from '../../../chaos/server-faults/fault.ts';
import {
  partitionWith,
  restGoesOn,
  type PartitionSides,
} from '../../../chaos/server-faults/partition.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { distinctEndpoints, type Endpoint } from '../../../base/domain/target.ts';
import { redisServers } from '../client/routing.ts';
import { elapsedText, requireSuccessor, untilWritable } from './primary-change.ts';
import {
  connectionTo,
  factsAt,
  faultClient,
  sharedOffset,
  withReplicated,
  type DataServer,
  type Replicated,
  type ReplicationFacts,
} from './redis-servers.ts';
import { majoritySentinels } from './sentinels.ts';

export const redisPartition = partitionWith(
  new Map(['redis-sentinel', 'redis-cluster'].map((kind) => [kind, openSides])),
);

async function openSides(context: ServerFaultContext, primary: Member): Promise<PartitionSides> {
  const { target } = context;
  const nodes = await withReplicated(context, (open) => Promise.resolve(open));
  const isolated = [...(await addressesOf(primary, context))];
  // Until the election, every sentinel leads its clients to the isolated primary.
  let isDivided = target.kind === 'redis-cluster';
  return {
    grantsAlone: true,
    sideOf(server) {
      if (isolated.some((one) => isDeepStrictEqual(one, server))) return 'isolated';
      return isDivided ? 'rest' : undefined;
    },
    async watchRest() {
      const sinceMs = performance.now();
      const before = await factsAt(target, primary.endpoint);
      return async () => {
        const signal = nodes.servers.stopSignal;
        const evidence = await awaitElection(nodes, before, sinceMs, { ...context, signal });
        if (isDivided) return evidence;
        const majority = await majoritySentinels(target);
        isolated.push(...target.endpoints.filter((one) => !majority.includes(one)));
        isDivided = true;
        return evidence;
      };
    },
  };
}

/** Clients use the address that is announced, which need not be the one in the context. */
async function addressesOf(
  { endpoint }: Member,
  { target }: ServerFaultContext,
): Promise<readonly Endpoint[]> {
  const announced = (await redisServers(faultClient(target))).map(({ reachable }) => reachable);
  const all = distinctEndpoints([endpoint, ...announced]);
  const facts = await Promise.all(all.map((one) => factsAt(target, one)));
  return all.filter((_, at) => facts[at]?.runId === facts[0]?.runId);
}

/** @param before the old primary once it was cut off, and before any worker went on */
async function awaitElection(
  closed: Replicated,
  before: ReplicationFacts,
  sinceMs: number,
  context: ServerFaultContext,
): Promise<Evidence> {
  const reopen = (one: DataServer): DataServer => ({
    ...one,
    connection: connectionTo(context.target, one.endpoint),
  });
  const nodes = {
    ...closed,
    primary: reopen(closed.primary),
    replicas: closed.replicas.map(reopen),
  };
  try {
    const { name, facts } = await requireSuccessor(nodes, before, context);
    const elected = `${name} was promoted after ${elapsedText(sinceMs)}`;
    const evidence = (rest: string, holds: boolean): Evidence => {
      return {
        source: name,
        atNs: context.nowNs(),
        fact: `${elected}, ${rest}`,
        proves: restGoesOn,
        holds,
      };
    };
    const shared = sharedOffset(before, facts);
    if (shared === undefined || shared > (before.offset ?? 0n))
      return evidence(
        `but may have received writes from ${nodes.primary.name} during the partition`,
        false,
      );
    const promoted = nodes.replicas.find((one) => one.name === name);
    if (promoted !== undefined && !(await untilWritable(promoted, nodes, context.signal)))
      return evidence(
        'but has too few replicas for min-replicas-to-write; it grants the lock again after the partition, which lose-primary tests',
        false,
      );
    return evidence(`without the later writes of ${nodes.primary.name}`, true);
  } finally {
    for (const { connection } of [nodes.primary, ...nodes.replicas]) connection.close();
  }
}
