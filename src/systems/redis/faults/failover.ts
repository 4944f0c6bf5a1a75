/** A planned failover: by the context's `failover` command, by Sentinel, or by CLUSTER FAILOVER. */
import { z } from 'zod';
import { wholeEvidence } from '../../../chaos/server-faults/effects.ts';
import {
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from '../../../chaos/server-faults/fault.ts';
import { notApplied } from '../../../base/domain/errors.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { sentinelConnection } from '../client/routing.ts';
import { primaryNameOf } from '../target.ts';
import { elapsedText, lockFate, requireSuccessor, withoutRejoin } from './primary-change.ts';
import { factsOf, faultClient, order, withReplicated, type Replicated } from './redis-servers.ts';

/** INFO reports the uptime in whole seconds. */
const uptimeErrorMs = 1000;

export const failover: ServerFault = {
  ...declaredFault('failover'),
  title: 'fail over to a fully synchronized replica',
  options: z.strictObject({}),
  unavailable: withoutRejoin,
  actions: () => [['failover']],
  undo: 'nothing to undo: all servers keep running, and the new primary remains',
  begin: (context) => withReplicated(context, (nodes) => beginFailover(nodes, context)),
};

async function beginFailover(nodes: Replicated, context: ServerFaultContext): Promise<ActiveFault> {
  const { primary, replicas, servers } = nodes;
  const held = await context.observer.state(context.lock);
  const before = await factsOf(primary.connection);
  await context.willDo(`failover of ${primary.name}`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    const sinceMs = performance.now();
    await startFailover(nodes);
    const { name, facts } = await requireSuccessor(nodes, before, context);
    const elapsed = elapsedText(sinceMs);
    const isReplica = replicas.some((replica) => replica.name === name);
    // Behind one address, only its age tells another server from a restarted one.
    const holds = isReplica || (facts.uptimeMs ?? 0) - uptimeErrorMs > performance.now() - sinceMs;
    const whole = await wholeEvidence(servers, context);
    // Until the old primary had stepped down, the observer could still have been reading from it.
    const fate = lockFate(held, await requireSuccessor(nodes, before, context));
    const changed: Evidence = {
      source: name,
      atNs: context.nowNs(),
      fact: holds
        ? `${isReplica ? name : 'another server'} is the primary after ${elapsed}; ${fate}`
        : 'the primary has just started, so it was restarted and not replaced',
      proves: 'another server is the primary',
      holds,
    };
    return { target: primary.name, evidence: [changed, whole], end: () => Promise.resolve([]) };
  });
}

async function startFailover({ servers, primary, replicas: [replica] }: Replicated): Promise<void> {
  const { target } = servers.source;
  if (servers.source.can('failover')) return servers.failover();
  if (replica === undefined) throw notApplied(`${primary.name} has no replica`);
  if (target.kind === 'redis-cluster') return order(replica, 'CLUSTER', 'FAILOVER');
  const connection = sentinelConnection(faultClient(target), target.endpoints[0]);
  try {
    await order(
      { name: 'the first sentinel', connection },
      'SENTINEL',
      'FAILOVER',
      primaryNameOf(target),
    );
  } finally {
    connection.close();
  }
}
