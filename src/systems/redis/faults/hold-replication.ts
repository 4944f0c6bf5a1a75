/**
 * Blocks replication from the lock's primary to one or all replicas. Pausing a replica would not
 * lose writes, because its socket would buffer them.
 */
import { z } from 'zod';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import {
  endOnce,
  type ActiveFault,
  type ServerFault,
  type ServerFaultContext,
} from '../../../chaos/server-faults/fault.ts';
import {
  cannotChoose,
  openReplicated,
  order,
  replicaOption,
  readOnServer,
  withoutReplicas,
  type DataServer,
} from './redis-servers.ts';
import { holder, prepareHold, type ReplicationBlocker } from './replication-holds.ts';
import { untilTrue } from '../../../platform/until-true.ts';

const arrivesWithinMs = 3000;

/** @param broken overrides for the default injector */
export function createHoldReplication(broken: Partial<ReplicationBlocker> = {}): ServerFault {
  return {
    name: 'hold-replication',
    title: 'block replication to all replicas, or to the one selected by `replica`',
    options: z.strictObject(replicaOption),
    kind: 'lasting',
    needsServers: 3,
    unavailable: (place, options) => withoutReplicas(place) ?? cannotChoose(place, options),
    live: () => 'this fault requires --lab, which has proxies between the servers',
    undo: 'restore direct replication; if fencepost crashes, stop the servers',
    begin: (context) => beginHold(context, { ...holder, ...broken }),
  };
}

export const holdReplication: ServerFault = createHoldReplication();

async function beginHold(
  context: ServerFaultContext,
  how: ReplicationBlocker,
): Promise<ActiveFault> {
  const nodes = await openReplicated(context);
  const { primary, replicas, chosen } = nodes;
  const cutOff = chosen === undefined ? replicas : [chosen];
  const others = replicas.filter((replica) => !cutOff.includes(replica));
  // In a Cluster, the marker must be in the lock's slot.
  const hasHashTag = /^[^{]*\{[^}]+\}/.test(context.lock);
  const marker = hasHashTag ? `${context.lock}/held` : `{${context.lock}}/held`;
  let lift = (): Promise<void> => Promise.resolve();
  const end = async (): Promise<readonly Evidence[]> => {
    // Skip the other replicas: they may have lost the marker by following a promoted one.
    const evidence = await markerEvidence(cutOff, [], marker, context);
    await lift();
    await primary.connection.send('DEL', marker);
    nodes.close();
    return evidence;
  };
  try {
    await context.willDo(`replication of ${primary.name} blocked`, { type: 'ends-with-run' });
    const prepared = await prepareHold(nodes, cutOff, context, how);
    lift = () => prepared.lift();
    await prepared.hold();
    await order(primary, 'SET', marker, '1', 'PX', '600000');
    const evidence = [
      ...(await prepared.evidence()),
      ...(await markerEvidence(cutOff, others, marker, context)),
    ];
    return { target: primary.name, evidence, end: endOnce(end) };
  } catch (error) {
    await end();
    throw error;
  }
}

/** Checks that blocked replicas lack the marker and that the others have it. */
async function markerEvidence(
  cutOff: readonly DataServer[],
  others: readonly DataServer[],
  marker: string,
  { nowNs, signal }: ServerFaultContext,
): Promise<readonly Evidence[]> {
  const has = async (server: DataServer): Promise<boolean | undefined> => {
    const found = await readOnServer(server, marker);
    return found === undefined ? undefined : found.value !== undefined;
  };
  const words = (found: boolean | undefined): string =>
    found === undefined
      ? 'does not answer'
      : `${found ? 'has' : 'lacks'} the writes made during the fault`;
  const ofCutOff = cutOff.map(async (server): Promise<Evidence> => {
    const found = await has(server);
    const fact = `${server.name} ${words(found)}`;
    const proves = 'replication is blocked';
    return { source: server.name, atNs: nowNs(), fact, proves, holds: found === false };
  });
  const ofOthers = others.map(async (server): Promise<Evidence> => {
    const arrived = await untilTrue(
      async () => (await has(server)) === true,
      arrivesWithinMs,
      signal,
    );
    const fact = `${server.name} ${arrived ? words(true) : 'did not receive the writes made during the fault'}`;
    const proves = 'this replica still replicates';
    return { source: server.name, atNs: nowNs(), fact, proves, holds: arrived };
  });
  return Promise.all([...ofCutOff, ...ofOthers]);
}
