/**
 * Temporarily kills all members but one. Without a quorum, clients cannot acquire, renew, release
 * or confirm a lock.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { parseDuration } from '../../domain/duration.ts';
import type { Evidence } from '../../domain/lock/evidence.ts';
import { waitShape } from '../../platform/files/shapes.ts';
import type { Fault, FaultContext } from './fault.ts';
import type { ActiveFault } from '../../chaos/server-faults/fault.ts';
import {
  leaderIn,
  minMembers,
  openEnsemble,
  withoutMembers,
  type Ensemble,
} from '../../chaos/server-faults/members.ts';
import { untilTrue } from '../../platform/until-true.ts';

/** Stops and restarts members. Tests replace it to verify the evidence. */
export interface QuorumEnder {
  end(ensemble: Ensemble, names: readonly string[]): Promise<void>;
  bringBack(ensemble: Ensemble, names: readonly string[]): Promise<void>;
}

const byKilling: QuorumEnder = {
  async end({ servers }, names) {
    for (const name of names) await servers.kill(name);
  },
  async bringBack({ servers }, names) {
    await Promise.all(names.map((name) => servers.start(name, { empty: false })));
  },
};

const withinMsByDefault = 20_000;

/**
 * @param broken overrides parts of the default injector
 * @param withinMs the timeout for each state change
 */
export function createLoseQuorum(
  broken: Partial<QuorumEnder> = {},
  withinMs = withinMsByDefault,
): Fault {
  return {
    name: 'lose-quorum',
    title: 'temporarily kill all members but one, so that the cluster has no quorum',
    options: z.strictObject({
      for: waitShape
        .refine((span) => span >= 100 && span <= 60_000, 'use a duration from 100ms to 60s')
        .transform((span) => `${span}ms`),
    }),
    kind: 'instant',
    needsServers: minMembers,
    unavailable: withoutMembers,
    live: () => ['kill', 'start'],
    undo: 'restart the killed members with their data',
    begin: (context) => beginLoss(context, { ...byKilling, ...broken }, withinMs),
  };
}

export const loseQuorum: Fault = createLoseQuorum();

async function beginLoss(
  context: FaultContext,
  ender: QuorumEnder,
  withinMs: number,
): Promise<ActiveFault> {
  const { nowNs, signal, options } = context;
  const ensemble = openEnsemble(context);
  const [survivor, ...others] = ensemble.members.map(({ name }) => name);
  await context.willDo(`${others.join(' and ')} killed`, { type: 'ends-with-run' });
  const anyLeads = async (): Promise<boolean> =>
    [...(await ensemble.roles()).values()].some((role) => role !== undefined);
  return context.withoutPolling(async () => {
    await ender.end(ensemble, others);
    const lost = await untilTrue(async () => !(await anyLeads()), withinMs, signal);
    await delay(parseDuration(String(options['for'])), undefined, { signal });
    const stillLost = !(await anyLeads());
    await ender.bringBack(ensemble, others);
    const isBack = async (): Promise<boolean> => {
      const roles = await ensemble.roles();
      return leaderIn(roles) !== undefined && [...roles.values()].every((one) => one !== undefined);
    };
    const back = await untilTrue(isBack, withinMs, signal);
    const evidence: readonly Evidence[] = [
      {
        source: survivor ?? 'the survivor',
        atNs: nowNs(),
        fact:
          lost && stillLost ? `reports no leader for ${String(options['for'])}` : 'has a leader',
        proves: 'the quorum was lost',
        holds: lost && stillLost,
      },
      {
        source: 'member status',
        atNs: nowNs(),
        fact: back
          ? 'one leader; all other members are followers'
          : 'some members have not recovered',
        proves: 'the quorum is restored',
        holds: back,
      },
    ];
    return { target: others.join(' and '), evidence, end: () => Promise.resolve([]) };
  });
}
