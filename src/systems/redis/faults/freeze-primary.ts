/**
 * Freezes the lock's primary until another is elected, and thaws it. Until it learns of its
 * successor, it still answers the clients that stayed connected, and loses what they write.
 */
import { z } from 'zod';
import {
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from '../../../chaos/server-faults/fault.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import {
  elapsedText,
  lockFate,
  promoteIfManual,
  promotion,
  requireSuccessor,
  withoutRejoin,
} from './primary-change.ts';
import { factsOf, withReplicated, type Replicated } from './redis-servers.ts';

export const freezePrimary: ServerFault = {
  ...declaredFault('freeze-primary'),
  title: 'freeze the primary until another is elected, and thaw it',
  options: z.strictObject({}),
  unavailable: withoutRejoin,
  actions: (kind) => [['freeze', 'primary'], ...promotion(kind), ['thaw', 'primary']],
  undo: 'thaw the frozen server; the new primary remains',
  begin: (context) => withReplicated(context, (nodes) => beginFreeze(nodes, context)),
};

async function beginFreeze(nodes: Replicated, context: ServerFaultContext): Promise<ActiveFault> {
  const { primary, servers } = nodes;
  const held = await context.observer.state(context.lock);
  const before = await factsOf(primary.connection);
  await context.willDo(`primary ${primary.name} frozen`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    const sinceMs = performance.now();
    const successor = await servers.freezeLimits.withinFailover(primary, async () => {
      await servers.freeze([primary.name]);
      await promoteIfManual(nodes);
      return requireSuccessor(nodes, before, context);
    });
    const elected: Evidence = {
      source: successor.name,
      atNs: context.nowNs(),
      fact: `${successor.name} is the primary after ${elapsedText(sinceMs)}; ${lockFate(held, successor)}`,
      proves: 'another primary was elected',
      holds: successor.name !== primary.name,
    };
    context.disconnectOthers?.();
    await servers.recover([primary.name]);
    const { runId, role } = await factsOf(primary.connection);
    const belief = role === 'master' ? 'still calls itself the primary' : 'is already a replica';
    const thawed: Evidence = {
      source: primary.name,
      atNs: context.nowNs(),
      fact: `${primary.name} ${runId === before.runId ? `was thawed and ${belief}` : 'was restarted meanwhile'}`,
      proves: 'the old primary kept running',
      holds: runId === before.runId,
    };
    return { target: primary.name, evidence: [elected, thawed], end: () => Promise.resolve([]) };
  });
}
