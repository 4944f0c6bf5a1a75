/** Kills one of several independent servers, and keeps it down until the fault ends. */
import { z } from 'zod';
import { notApplied } from '../../base/domain/errors.ts';
import { wholeServers } from './effects.ts';
import {
  declaredFault,
  withoutIndependentServers,
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
} from './fault.ts';
import { keepDown } from './keep-down.ts';

export const loseServer: ServerFault = {
  ...declaredFault('lose-server'),
  title: 'kill one Redlock server, and restart it when the fault ends',
  options: z.strictObject({}),
  unavailable: withoutIndependentServers,
  actions: () => [['kill', 'last']],
  undo: 'restart the killed server with its data',
  begin: beginLoss,
};

/** The first server may have a token counter or other data, so the last one is killed. */
async function beginLoss(context: ServerFaultContext): Promise<ActiveFault> {
  const servers = await wholeServers(context);
  const name = servers.source.members.at(-1)?.name;
  if (name === undefined) throw notApplied('the lock has no servers');
  const loss = { name, fact: `${name} does not answer`, role: 'server' };
  const active = await keepDown(servers, loss, context);
  // Each trial needs its own outage, because A must first send its requests to every server.
  return { target: active.target, evidence: active.evidence, end: () => active.end() };
}
