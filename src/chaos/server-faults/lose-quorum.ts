/**
 * Temporarily kills all members but one. Without a quorum, clients cannot acquire, renew, release
 * or confirm a lock.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { parseDuration } from '../../base/domain/duration.ts';
import { waitShape } from '../../base/platform/files/shapes.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { pollIntervalMs, wholeEvidence } from './effects.ts';
import {
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from './fault.ts';
import { openEnsemble, withoutMembers } from './members.ts';

export const loseQuorum: ServerFault = {
  ...declaredFault('lose-quorum'),
  title: 'temporarily kill all members but one, so that the cluster has no quorum',
  options: z.strictObject({
    for: waitShape
      .refine((span) => span >= 100 && span <= 60_000, 'use a duration from 100ms to 60s')
      .transform((span) => `${span}ms`),
  }),
  unavailable: withoutMembers,
  actions: () => [
    ['kill', 'all-but-first'],
    ['start', 'all-but-first'],
  ],
  undo: 'restart the killed members with their data',
  begin: beginLoss,
};

async function beginLoss(context: ServerFaultContext): Promise<ActiveFault> {
  const { nowNs, signal, options } = context;
  const ensemble = await openEnsemble(context);
  const { servers } = ensemble;
  const [survivor = '', ...others] = servers.source.members.map(({ name }) => name);
  await context.willDo(`${others.join(' and ')} killed`, { type: 'ends-with-run' });
  const isLeaderless = async (): Promise<boolean> =>
    [...(await ensemble.roles()).values()].every((role) => role === undefined);
  return context.withoutPolling(async () => {
    for (const name of others) await servers.kill(name, { losesQuorum: true });
    const wasLost = await untilTrue(
      isLeaderless,
      servers.source.recoveryMs,
      signal,
      pollIntervalMs,
    );
    await delay(parseDuration(String(options['for'])), undefined, { signal });
    const holds = wasLost && (await isLeaderless());
    const fact = holds ? `reports no leader for ${String(options['for'])}` : 'has a leader';
    const lost = { source: survivor, atNs: nowNs(), fact, proves: 'the quorum was lost', holds };
    await servers.recover(others);
    const evidence = [lost, await wholeEvidence(servers, context)];
    return { target: others.join(' and '), evidence, end: () => Promise.resolve([]) };
  });
}
