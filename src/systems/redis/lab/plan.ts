/** One Redis, a primary with two replicas, or independent ones for Redlock. */
import type { LabPlan, LabDeployment, ServerPlan } from '../../../chaos/lab/plan.ts';
import { request, dataDirectives, isLockedOut, labUrl, planRedisServer } from './server.ts';

export async function planRedis(deployment: LabDeployment): Promise<LabPlan> {
  const { servers, isTogether, port } = await planReplicated(
    deployment,
    deployment.spec.members - 1,
  );
  return { target: labUrl(deployment, ['redis', 'rediss'], [port]), servers, isTogether };
}

/** Independent servers without replication. */
export async function planRedlock(deployment: LabDeployment): Promise<LabPlan> {
  const servers: ServerPlan[] = [];
  for (let number = 1; number <= deployment.spec.members; number += 1) {
    const port = await deployment.port();
    servers.push(
      planRedisServer(deployment, {
        name: `redis-${number}`,
        port,
        directives: dataDirectives(deployment),
      }),
    );
  }
  const ports = servers.map(({ port }) => port);
  return { target: labUrl(deployment, ['redlock', 'rediss+redlock'], ports), servers };
}

/** A primary named `redis`, and its replicas. */
export async function planReplicated(
  deployment: LabDeployment,
  replicas: number,
): Promise<{
  readonly port: number;
  readonly servers: readonly ServerPlan[];
  readonly isTogether: () => Promise<boolean>;
}> {
  const port = await deployment.port();
  const directives = dataDirectives(deployment);
  const servers = [planRedisServer(deployment, { name: 'redis', port, directives })];
  for (let number = 1; number <= replicas; number += 1) {
    servers.push(
      planRedisServer(deployment, {
        name: `replica-${number}`,
        port: await deployment.port(),
        directives: [...directives, ['replicaof', `127.0.0.1 ${port}`]],
      }),
    );
  }
  return { port, servers, isTogether: () => confirm(deployment, port, replicas) };
}

/** How long to wait for the replicas to confirm before the next attempt. */
const confirmWithinMs = 500;

/**
 * Whether every replica has acknowledged a write. An online replica may receive its first write
 * late, so an immediate WAIT could count too few.
 */
async function confirm(
  deployment: LabDeployment,
  port: number,
  replicas: number,
): Promise<boolean> {
  if (replicas === 0) return true;
  const answer = await request(deployment, port, [
    // PUBLISH is replicated but creates no key.
    ['PUBLISH', 'fencepost-lab', 'together'],
    ['WAIT', String(replicas), String(confirmWithinMs)],
  ]);
  return isLockedOut(answer) || answer.endsWith(`:${replicas}\r\n`);
}
