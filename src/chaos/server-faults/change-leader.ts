/**
 * Forces a leader election by killing the leader, which then rejoins as a follower. Sessions
 * survive. etcd resets every lease to its full TTL, so a dead holder's lock outlasts its lease.
 */
import { z } from 'zod';
import { notApplied } from '../../base/domain/errors.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { requestTimeoutMs } from '../protocol/timing.ts';
import { pollIntervalMs, wholeEvidence } from './effects.ts';
import {
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from './fault.ts';
import { leaderIn, openEnsemble, withoutMembers, type Ensemble } from './members.ts';

export const changeLeader: ServerFault = {
  ...declaredFault('change-leader'),
  title: 'kill the leader, wait for an election, and restart it as a follower',
  options: z.strictObject({}),
  unavailable: withoutMembers,
  actions: () => [
    ['kill', 'primary'],
    ['start', 'primary'],
  ],
  undo: 'restart the killed member with its data; the new leader remains',
  begin: beginChange,
};

async function beginChange(context: ServerFaultContext): Promise<ActiveFault> {
  const { nowNs, signal } = context;
  const ensemble = await openEnsemble(context);
  const { servers } = ensemble;
  const before = leaderIn(await ensemble.roles());
  if (before === undefined) throw notApplied('the members do not agree on a leader');
  const kills = servers.source.can('kill');
  await context.willDo(`leader ${before} ended`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    await (kills ? servers.kill(before) : transferLeadership(ensemble, before));
    let after: string | undefined;
    const isElected = async (): Promise<boolean> => {
      after = leaderIn(await ensemble.roles());
      return after !== undefined && after !== before;
    };
    const holds = await untilTrue(isElected, servers.source.recoveryMs, signal, pollIntervalMs);
    const how = kills
      ? `${before} was killed`
      : 'leadership was transferred, because the context has no "kill"';
    const change = holds
      ? `the leader changed from ${before} to ${after ?? ''}`
      : 'no other leader was elected';
    const elected = {
      source: 'member status',
      atNs: nowNs(),
      fact: `${change}; ${how}`,
      proves: 'the leader changed',
      holds,
    };
    await servers.recover([before]);
    const evidence = [elected, await wholeEvidence(servers, context)];
    return { target: before, evidence, end: () => Promise.resolve([]) };
  });
}

async function transferLeadership({ access, servers }: Ensemble, leader: string): Promise<void> {
  const { target, members } = servers.source;
  const from = members.find(({ name }) => name === leader);
  const [follower] = (await servers.untilWhole()).replicaSet?.replicas ?? [];
  const to = members.find(({ name }) => name === follower);
  if (from && to) await access.moveLeader?.(target, from.endpoint, to.endpoint, requestTimeoutMs);
}
