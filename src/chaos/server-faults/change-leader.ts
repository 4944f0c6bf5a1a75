/**
 * Forces a leader election by killing the leader or transferring leadership. The old leader rejoins
 * as a follower. Sessions survive. etcd resets every lease to its full TTL, so a dead holder's lock
 * outlasts its lease.
 */
import { z } from 'zod';
import { notApplied } from '../../domain/errors.ts';
import type { Evidence } from '../../domain/lock/evidence.ts';
import { requestTimeoutMs } from '../protocol/timing.ts';
import type { ActiveFault, ServerFault, ServerFaultContext } from './fault.ts';
import { leaderIn, minMembers, openEnsemble, withoutMembers, type Ensemble } from './members.ts';
import { untilTrue } from '../../platform/until-true.ts';

/** Removes and restores the leader. Tests replace it to verify the evidence. */
export interface LeaderEnder {
  end(ensemble: Ensemble, leader: string): Promise<void>;
  bringBack(ensemble: Ensemble, leader: string): Promise<void>;
}

const byKilling: LeaderEnder = {
  end: ({ servers }, leader) => servers.kill(leader),
  bringBack: ({ servers }, leader) => servers.start(leader, { empty: false }),
};

/** On live servers, transfers leadership without killing a member, if the service supports it. */
const byCommand: LeaderEnder = {
  async end({ access, members, target }, leader) {
    const from = members.find(({ name }) => name === leader);
    const to = members.find(({ name }) => name !== leader);
    if (from === undefined || to === undefined) return;
    await access.moveLeader?.(target, from.endpoint, to.endpoint, requestTimeoutMs);
  },
  bringBack: () => Promise.resolve(),
};

const electedWithinMs = 20_000;

/**
 * @param broken overrides parts of the default injector
 * @param withinMs the election timeout
 */
export function createChangeLeader(
  broken: Partial<LeaderEnder> = {},
  withinMs = electedWithinMs,
): ServerFault {
  return {
    name: 'change-leader',
    title: 'stop the leader, wait for an election, and restart it as a follower',
    options: z.strictObject({}),
    kind: 'instant',
    needsServers: minMembers,
    unavailable: withoutMembers,
    live: ({ support }) => (support.members?.moveLeader === undefined ? ['kill', 'start'] : []),
    undo: 'restart the killed member with its data; the new leader remains',
    begin(context) {
      const { servers, support } = context;
      const handsOver = servers?.shared === true && support.members?.moveLeader !== undefined;
      const shipped = handsOver ? byCommand : byKilling;
      return beginChange(context, { ...shipped, ...broken }, withinMs);
    },
  };
}

export const changeLeader: ServerFault = createChangeLeader();

async function beginChange(
  context: ServerFaultContext,
  ender: LeaderEnder,
  withinMs: number,
): Promise<ActiveFault> {
  const { nowNs, signal } = context;
  const ensemble = openEnsemble(context);
  const before = leaderIn(await ensemble.roles());
  if (before === undefined) {
    throw notApplied('the members do not agree on a leader');
  }
  await context.willDo(`leader ${before} ended`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    await ender.end(ensemble, before);
    let after: string | undefined;
    const elected = async (): Promise<boolean> => {
      after = leaderIn(await ensemble.roles());
      return after !== undefined && after !== before;
    };
    const changed = await untilTrue(elected, withinMs, signal);
    await ender.bringBack(ensemble, before);
    const follows = async (): Promise<boolean> =>
      (await ensemble.roles()).get(before) === 'follower';
    const back = await untilTrue(follows, withinMs, signal);
    const evidence: readonly Evidence[] = [
      {
        source: 'member status',
        atNs: nowNs(),
        fact: `the leader changed from ${before} to ${after ?? 'nobody'}`,
        proves: 'the leader changed',
        holds: changed,
      },
      {
        source: before,
        atNs: nowNs(),
        fact: back ? `${before} follows` : `${before} is not a follower`,
        proves: 'the old leader is back',
        holds: back,
      },
    ];
    return { target: before, evidence, end: () => Promise.resolve([]) };
  });
}
