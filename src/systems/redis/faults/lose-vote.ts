/**
 * Restarts one Redlock server empty, in the one state in which that lets a second holder in: the first holder has only
 * a bare majority. A holder usually has every server. So the minority is emptied first, as if no request of the holder
 * had reached it. The first server keeps its data, because a token counter is often there.
 */
import { z } from 'zod';
import { notApplied } from '../../../base/domain/errors.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { untilFound } from '../../../base/platform/until-true.ts';
import type { ServerDriver } from '../../../chaos/drivers/server-driver.ts';
import type { Member } from '../../../chaos/protocol/cluster-access.ts';
import { observeAgain, wholeServers } from '../../../chaos/server-faults/effects.ts';
import {
  declaredFault,
  withoutIndependentServers,
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
} from '../../../chaos/server-faults/fault.ts';
import { majorityOf } from '../backend/topologies/redlock-votes.ts';
import { factsAt, withServer } from './redis-servers.ts';

export const loseVote: ServerFault = {
  ...declaredFault('lose-vote'),
  title: 'leave the holder a bare majority, and restart one of those servers without its data',
  options: z.strictObject({}),
  unavailable: withoutIndependentServers,
  undo: 'nothing to undo: the server is running again',
  begin: beginLoss,
};

const answersWithinMs = 10_000;

async function beginLoss(context: ServerFaultContext): Promise<ActiveFault> {
  const servers = await wholeServers(context);
  const { members, lab } = servers.source;
  const [voter, ...minority] = members.slice(majorityOf(members.length) - 1);
  if (voter === undefined || lab === undefined)
    throw notApplied('only the servers of the lab can be emptied');
  await context.willDo(`${voter.name} restarted empty`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    const emptied = await Promise.all(minority.map((member) => empty(member, context)));
    const restarted = await restartEmpty(servers, voter, context);
    const evidence = [...emptied, restarted, await lossEvidence(context)];
    return { target: voter.name, evidence, end: () => Promise.resolve([]) };
  });
}

async function empty(
  { name, endpoint }: Member,
  { target, nowNs }: ServerFaultContext,
): Promise<Evidence> {
  const reply = await withServer(target, endpoint, (connection) => connection.send('FLUSHALL'));
  const holds = reply.outcome === 'ok';
  const fact = holds
    ? `${name} was emptied, as if no request had reached it`
    : `${name} kept its data`;
  return { source: name, atNs: nowNs(), fact, proves: 'the holder lacks this server', holds };
}

async function restartEmpty(
  servers: ServerDriver,
  { name, endpoint }: Member,
  { target, signal, nowNs }: ServerFaultContext,
): Promise<Evidence> {
  const runId = async (): Promise<string | undefined> => (await factsAt(target, endpoint)).runId;
  const before = await runId();
  await servers.kill(name);
  await servers.restartInLab(name, { empty: true });
  const after = await untilFound(runId, answersWithinMs, signal);
  const holds = before !== undefined && after !== undefined && after !== before;
  const fact = holds
    ? `${name} restarted empty, with a new run id`
    : 'run id is unchanged or unknown';
  return { source: name, atNs: nowNs(), fact, proves: 'the server restarted', holds };
}

async function lossEvidence(context: ServerFaultContext): Promise<Evidence> {
  const holds = (await observeAgain(context, answersWithinMs))?.kind === 'absent';
  return {
    source: 'every server',
    atNs: context.nowNs(),
    fact: holds ? 'no holder has a majority' : 'the lock is still held, or cannot be observed',
    proves: 'the lock is lost',
    holds,
  };
}
