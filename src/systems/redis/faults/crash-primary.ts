/**
 * Kills the lock's primary, and restarts it once clients have a primary again. A replica may be
 * promoted, or a supervisor may restart the server first. The invariants are judged either way.
 */
import { z } from 'zod';
import { wholeEvidence } from '../../../chaos/server-faults/effects.ts';
import {
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from '../../../chaos/server-faults/fault.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import {
  awaitSuccessor,
  canFailOver,
  elapsedText,
  killPrimary,
  lockFate,
  promotion,
  requireSuccessor,
  withoutRejoin,
} from './primary-change.ts';
import { factsOf, withReplicated, type Replicated } from './redis-servers.ts';

export const crashPrimary: ServerFault = {
  ...declaredFault('crash-primary'),
  title: 'kill the primary, wait for a failover or a restart, and bring it back',
  options: z.strictObject({}),
  unavailable: withoutRejoin,
  actions: (kind) => [
    ['kill', 'primary'],
    ['thaw', 'replicas'],
    ...promotion(kind),
    ['start', 'primary'],
  ],
  undo: 'restart the killed server with its data; the new primary remains',
  begin: (context) => withReplicated(context, (nodes) => beginCrash(nodes, context)),
};

async function beginCrash(nodes: Replicated, context: ServerFaultContext): Promise<ActiveFault> {
  const { primary, replicas, servers } = nodes;
  const held = await context.observer.state(context.lock);
  const before = await factsOf(primary.connection);
  await context.willDo(`primary ${primary.name} killed`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    const sinceMs = performance.now();
    await killPrimary(nodes, before, context);
    // A failover that the way back has to force is not one that the cluster made.
    if (canFailOver(nodes)) await requireSuccessor(nodes, before, context);
    else if (replicas.length > 0) await awaitSuccessor(nodes, before, context);
    const elapsed = elapsedText(sinceMs);
    const isSupervised = !servers.source.can('start') || (await servers.answers(primary.name));
    await servers.recover([primary.name]);
    const whole = await wholeEvidence(servers, context);
    const successor = await requireSuccessor(nodes, before, context);
    const { runId = before.runId } = await factsOf(primary.connection);
    const restart = isSupervised ? 'came back by itself' : 'was started again';
    const outcome =
      successor.name === primary.name
        ? `it ${restart}, and is still the primary after this restart`
        : `${successor.name} was promoted after ${elapsed}`;
    const crashed: Evidence = {
      source: primary.name,
      atNs: context.nowNs(),
      fact: `the run ID of ${primary.name} is ${runId === before.runId ? 'unchanged or unknown' : 'new'}; ${outcome}; ${lockFate(held, successor)}`,
      proves: 'the primary died',
      holds: runId !== before.runId,
    };
    return { target: primary.name, evidence: [crashed, whole], end: () => Promise.resolve([]) };
  });
}
