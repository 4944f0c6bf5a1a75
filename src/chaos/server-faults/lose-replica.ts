/** Kills a replica of the lock's primary, or a follower, and keeps it down until the fault ends. */
import { z } from 'zod';
import { notApplied } from '../../base/domain/errors.ts';
import { wholeServers } from './effects.ts';
import {
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
  declaredFault,
} from './fault.ts';
import { keepDown } from './keep-down.ts';

export const loseReplica: ServerFault = {
  ...declaredFault('lose-replica'),
  title: 'kill a replica or a follower, and restart it when the fault ends',
  options: z.strictObject({}),
  unavailable: ({ support, kind }) =>
    support.cluster === undefined || support.independentKinds?.includes(kind) === true
      ? `${kind} has no replicas`
      : undefined,
  actions: () => [['kill', 'replica']],
  undo: 'restart the killed server with its data',
  begin: beginLoss,
};

async function beginLoss(context: ServerFaultContext): Promise<ActiveFault> {
  const { lock, signal } = context;
  const servers = await wholeServers(context);
  const { primary = '', replicas = [] } = (await servers.untilWhole(signal, lock)).replicaSet ?? {};
  const spared = context.sparesFirstAddress === true ? servers.source.members[0]?.name : undefined;
  const name = replicas.find((one) => one !== spared) ?? replicas[0];
  if (name === undefined) throw notApplied('the server that holds the lock has no replica');
  const fact = `${name}, which followed ${primary}, does not answer`;
  return keepDown(servers, { name, fact, role: 'replica' }, context);
}
