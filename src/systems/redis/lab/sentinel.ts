/** A primary with two replicas, watched by three sentinels. */
import type { LabPlan, LabDeployment, ServerPlan } from '../../../lab/plan.ts';
import { request, isLockedOut, labUrl, planRedisServer, type Directive } from './server.ts';
import { planReplicated } from './plan.ts';
import { primaryNameOf } from '../target.ts';

const sentinels = 3;
const replicas = 2;

export async function planRedisSentinel(deployment: LabDeployment): Promise<LabPlan> {
  const primaryName = primaryNameIn(deployment);
  const data = await planReplicated(deployment, replicas);
  const watchers: ServerPlan[] = [];
  for (let number = 1; number <= sentinels; number += 1) {
    watchers.push(
      planRedisServer(deployment, {
        name: `sentinel-${number}`,
        port: await deployment.port(),
        directives: sentinelDirectives(deployment, data.port),
        sentinel: true,
      }),
    );
  }
  const ports = watchers.map(({ port }) => port);
  return {
    target: labUrl(deployment, ['redis+sentinel', 'rediss+sentinel'], ports, `/${primaryName}`),
    servers: [...data.servers, ...watchers],
    isTogether: async () => {
      if (!(await data.isTogether())) return false;
      const seen = await Promise.all(
        ports.map((port) => request(deployment, port, [['SENTINEL', 'MASTER', primaryName]])),
      );
      return seen.every((answer) => isLockedOut(answer) || isComplete(answer));
    },
  };
}

/** Programs often have this name in their code. It is used only if a configuration file and a URL need no quotes for it. */
function primaryNameIn({ spec }: LabDeployment): string {
  const name = primaryNameOf({ path: spec.targetPath ?? '' });
  return /^[\w.:-]+$/.test(name) ? name : 'mymaster';
}

/** Timeouts are short because all lab servers are local. */
function sentinelDirectives(deployment: LabDeployment, port: number): readonly Directive[] {
  const { spec } = deployment;
  const primaryName = primaryNameIn(deployment);
  const password = spec.options['requirepass'];
  const user = spec.options['user'];
  return [
    ['sentinel', `monitor ${primaryName} 127.0.0.1 ${port} 2`],
    ['sentinel', `down-after-milliseconds ${primaryName} 1000`],
    ['sentinel', `failover-timeout ${primaryName} 4000`],
    ...(user === undefined ? [] : [['user', user] as const]),
    ...(password === undefined
      ? []
      : ([
          ['sentinel', `auth-pass ${primaryName} ${password}`],
          ['sentinel', `sentinel-pass ${password}`],
          ['requirepass', password],
        ] as const)),
  ];
}

/** The reply has alternating names and values on separate lines. */
function isComplete(answer: string): boolean {
  const field = (name: string): string | undefined =>
    new RegExp(`\\r\\n${name}\\r\\n\\$\\d+\\r\\n([^\\r]*)`).exec(answer)?.[1];
  return (
    field('flags') === 'master' &&
    field('num-slaves') === String(replicas) &&
    field('num-other-sentinels') === String(sentinels - 1)
  );
}
