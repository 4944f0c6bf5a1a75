/** Builds a Redis Cluster of three primaries with one replica each. */
import { join } from 'node:path';
import { TargetError } from '../../../base/domain/errors.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { LabPlan, LabDeployment, ServerPlan } from '../../../chaos/lab/plan.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import { slotCount } from '../target.ts';
import { request, dataDirectives, isLockedOut, labUrl, planRedisServer } from './server.ts';
import { findRedis, redisProgram } from './program.ts';

const primaries = 3;
/** Redis adds this offset to the client port to get the cluster bus port. */
const busOffset = 10_000;
const joinDeadlineMs = 20_000;

export async function planRedisCluster(wanted: LabDeployment): Promise<LabPlan> {
  const deployment = await asSupported(wanted);
  const servers: ServerPlan[] = [];
  for (let number = 1; number <= deployment.spec.members; number += 1) {
    const name = `node-${number}`;
    const port = await deployment.port(busOffset);
    servers.push(
      planRedisServer(deployment, {
        name,
        port,
        otherPorts: { bus: port + busOffset },
        directives: [
          ...dataDirectives(deployment),
          ['cluster-enabled', 'yes'],
          // Outside the data directory, so that a node keeps its identity after data loss.
          ['cluster-config-file', join(deployment.folder, name, 'nodes.conf')],
          ['cluster-node-timeout', '1500'],
          ...(deployment.tls === undefined ? [] : [['tls-cluster', 'yes'] as const]),
        ],
      }),
    );
  }
  const ports = servers.map(({ port }) => port);
  return {
    target: labUrl(deployment, ['redis+cluster', 'rediss+cluster'], ports.slice(0, primaries)),
    servers,
    join: () => joinNodes(deployment, ports),
    isTogether: () => isTogether(deployment, ports),
  };
}

/** Before Redis 7, the port of the bus follows from the client port, so a node needs one. */
async function asSupported(deployment: LabDeployment): Promise<LabDeployment> {
  const { spec, env } = deployment;
  const program = spec.isPrivate === true ? findRedis(env) : undefined;
  const version = program && (await redisProgram.version(program));
  const isOld = /^[1-6]\./.test(version ?? '');
  return isOld ? { ...deployment, spec: { ...spec, isPrivate: false } } : deployment;
}

async function joinNodes(deployment: LabDeployment, ports: readonly number[]): Promise<void> {
  const [first = 0] = ports;
  for (const [index, port] of ports.entries()) {
    const commands = [['CLUSTER', 'SET-CONFIG-EPOCH', String(index + 1)]];
    if (index < primaries) commands.push(['CLUSTER', 'ADDSLOTS', ...slotsOf(index)]);
    if (index > 0) commands.push(['CLUSTER', 'MEET', '127.0.0.1', String(first)]);
    const answer = await request(deployment, port, commands);
    if (isLockedOut(answer)) return;
    if (answer.includes('\r\n-') || answer.startsWith('-')) throw notJoined(answer);
  }
  const ids = await Promise.all(ports.map((port) => idOf(deployment, port)));
  for (const [index, port] of ports.entries()) {
    const primary = ids[index - primaries];
    if (primary !== undefined) await replicate(deployment, port, primary);
  }
}

/** Divides the slots into equal consecutive ranges. */
function slotsOf(primary: number): readonly string[] {
  const from = Math.round((slotCount * primary) / primaries);
  const to = Math.round((slotCount * (primary + 1)) / primaries);
  return Array.from({ length: to - from }, (_, index) => String(from + index));
}

async function idOf(deployment: LabDeployment, port: number): Promise<string> {
  const answer = await request(deployment, port, [['CLUSTER', 'MYID']]);
  return /\b[0-9a-f]{40}\b/.exec(answer)?.[0] ?? '';
}

/** Retries until the node has learned the primary's ID through gossip. */
async function replicate(deployment: LabDeployment, port: number, primary: string): Promise<void> {
  let answer = '';
  const isAccepted = async (): Promise<boolean> => {
    answer = await request(deployment, port, [['CLUSTER', 'REPLICATE', primary]]);
    // Check for errors, because an OK may be the reply to AUTH.
    return !/^-/m.test(answer);
  };
  if (!(await untilTrue(isAccepted, joinDeadlineMs))) throw notJoined(answer);
}

async function isTogether(deployment: LabDeployment, ports: readonly number[]): Promise<boolean> {
  const answers = await Promise.all(
    ports.map((port) =>
      request(deployment, port, [
        ['CLUSTER', 'INFO'],
        ['INFO', 'replication'],
      ]),
    ),
  );
  return answers.every(
    (answer, index) =>
      isLockedOut(answer) ||
      (answer.includes('cluster_state:ok') &&
        answer.includes(`cluster_known_nodes:${ports.length}`) &&
        (index < primaries
          ? answer.includes('state=online')
          : answer.includes('master_link_status:up'))),
  );
}

function notJoined(answer: string): TargetError {
  return new TargetError('the servers failed to form a cluster', {
    code: 'lab-not-ready',
    hint: `Redis says: ${stringToText(answer).slice(0, 200)}`,
    definite: true,
  });
}
