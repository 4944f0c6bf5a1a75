/**
 * Stops replication from the lock's primary, which does not notice: the replicas are frozen, and stay
 * connected. Freezing alone would lose nothing, because later writes would wait in the sockets.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import {
  endOnce,
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from '../../../chaos/server-faults/fault.ts';
import { notApplied } from '../../../base/domain/errors.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import {
  cannotChoose,
  order,
  replicaOption,
  untilAcknowledged,
  withoutReplicas,
  withReplicated,
  type DataServer,
  type Replicated,
  factsOf,
  withServer,
} from './redis-servers.ts';
import { wholeEvidence } from '../../../chaos/server-faults/effects.ts';
import { lacksReplicas } from './probe-writes.ts';
import { countFlowingLinks, stallLinks } from './stall-links.ts';

/** A replica that is not frozen connects again within a second. */
const reconnectMs = 1500;
/** A replica acknowledges every second, and the primary counts in whole seconds. */
const missedLagS = 3;

export const holdReplication: ServerFault = {
  ...declaredFault('hold-replication'),
  title: 'block replication to all replicas, or to the one selected by `replica`',
  options: z.strictObject(replicaOption),
  unavailable: (place, options) => withoutReplicas(place) ?? cannotChoose(place, options),
  actions: (_kind, { replica }) => [['freeze', replica === undefined ? 'replicas' : 'replica']],
  undo: 'thaw the replicas',
  begin: (context) => withReplicated(context, (nodes) => beginHold(nodes, context)),
};

async function beginHold(nodes: Replicated, context: ServerFaultContext): Promise<ActiveFault> {
  const { target, nowNs, signal } = context;
  const { servers, primary, replicas, chosen } = nodes;
  if (replicas.length === 0) throw notApplied(`${primary.name} has no replica`);
  if ((await countFlowingLinks(primary.connection)) === undefined)
    throw notApplied(
      `${primary.name} does not answer CLIENT LIST, which shows whether replication is blocked; use the fault partition or failover`,
    );
  const names = (chosen === undefined ? replicas : [chosen]).map(({ name }) => name);
  const others = replicas.length - names.length;
  const cutEvidence = async (proves: string): Promise<Evidence> => {
    const count = await withServer(target, primary.endpoint, countFlowingLinks);
    const fact = `${names.join(' and ')} frozen; ${primary.name} sends its writes to ${count ?? '?'} of ${replicas.length} replicas`;
    return { source: primary.name, atNs: nowNs(), fact, proves, holds: count === others };
  };
  await context.willDo(`replication of ${primary.name} blocked`, { type: 'ends-with-run' });
  const areSilent = await servers.freeze(names, async () => {
    const { links } = await factsOf(primary.connection);
    return links?.filter(({ lagS }) => lagS < missedLagS).length === others;
  });
  const obstacle = areSilent
    ? await stallLinks(primary.connection, others, signal)
    : 'the replicas still answer';
  if (obstacle !== undefined) {
    await order(primary, 'CLIENT', 'KILL', 'TYPE', 'replica');
    await delay(reconnectMs, undefined, { signal });
  }
  await untilAcknowledged(primary, others, signal);
  return {
    target: primary.name,
    evidence: [
      await cutEvidence('replication is blocked'),
      ...(await refusalEvidence(primary, obstacle, context)),
    ],
    end: endOnce(async () => {
      // A fault that kills the primary thaws the replicas, and proves what they lack.
      if (!names.some((name) => servers.frozen.includes(name))) return [];
      const lasted = await cutEvidence('replication stayed blocked');
      await servers.recover(names);
      return [lasted, await wholeEvidence(servers, context)];
    }),
  };
}

/** In a real failure, the primary grants locks until it misses its replicas. A refusal is our doing. */
async function refusalEvidence(
  { name, connection }: DataServer,
  obstacle: string | undefined,
  { nowNs }: ServerFaultContext,
): Promise<readonly Evidence[]> {
  if (!(await lacksReplicas(connection))) return [];
  const cause =
    obstacle === undefined
      ? 'they reached min-replicas-max-lag or their output buffer limit'
      : `fencepost disconnected them, because ${obstacle}`;
  const fact = `${name} already refuses writes for lack of replicas: ${cause}. A real failure can still lose a lock; try the fault partition`;
  return [{ source: name, atNs: nowNs(), fact, proves: 'a lock can be granted', holds: false }];
}
