/** A primary with two replicas, watched by three sentinels. */
import { createHash } from 'node:crypto';
import { isPlainName } from '../../../chaos/lab/lab-spec.ts';
import type { LabPlan, LabDeployment } from '../../../chaos/lab/plan.ts';
import { request, isLockedOut, labUrl, planRedisServer, type Directive } from './server.ts';
import { planReplicated } from './plan.ts';
import { primaryNameOf } from '../target.ts';

const sentinels = 3;
const replicas = 2;

export async function planRedisSentinel(deployment: LabDeployment): Promise<LabPlan> {
  const primaryName = primaryNameIn(deployment);
  const data = await planReplicated(deployment, replicas);
  const ports: number[] = [];
  while (ports.length < sentinels) ports.push(await deployment.port());
  const replicaPorts = data.servers.map(({ port }) => port).filter((port) => port !== data.port);
  const watchers = ports.map((port, at) =>
    planRedisServer(deployment, {
      name: `sentinel-${at + 1}`,
      port,
      directives: [
        ...sentinelDirectives(deployment, data.port),
        ...knownMembers(deployment, port, replicaPorts, ports),
      ],
      sentinel: true,
    }),
  );
  const queries = ['MASTER', 'REPLICAS', 'SENTINELS'].map((one) => ['SENTINEL', one, primaryName]);
  return {
    target: labUrl(deployment, ['redis+sentinel', 'rediss+sentinel'], ports, `/${primaryName}`),
    servers: [...data.servers, ...watchers],
    isTogether: async () => {
      if (!(await data.isTogether())) return false;
      const seen = await Promise.all(ports.map((port) => request(deployment, port, queries)));
      return seen.every((answer) => isLockedOut(answer) || isComplete(answer));
    },
    hasFailedOver: async () => {
      const query = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', primaryName];
      const answer = await request(deployment, ports[0] ?? 0, [query]);
      return replicaPorts.some((port) => answer.includes(`\r\n${port}\r\n`));
    },
  };
}

/** Programs often have this name in their code. */
function primaryNameIn({ spec }: LabDeployment): string {
  const name = primaryNameOf({ path: spec.targetPath ?? '' });
  return isPlainName(name) ? name : 'mymaster';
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

/** Discovery would take 2 s for a sentinel, and up to 10 s for a replica. */
function knownMembers(
  deployment: LabDeployment,
  ownPort: number,
  replicaPorts: readonly number[],
  sentinelPorts: readonly number[],
): readonly Directive[] {
  const idOf = (port: number): string =>
    createHash('sha1').update(`${deployment.id}:${port}`).digest('hex');
  const member = (port: number): string => `${primaryNameIn(deployment)} 127.0.0.1 ${port}`;
  return [
    `myid ${idOf(ownPort)}`,
    ...replicaPorts.map((port) => `known-replica ${member(port)}`),
    ...sentinelPorts
      .filter((port) => port !== ownPort)
      .map((port) => `known-sentinel ${member(port)} ${idOf(port)}`),
  ].map((line) => ['sentinel', line]);
}

/** Whether a sentinel reaches every member. Its replies have names and values on separate lines. */
function isComplete(answer: string): boolean {
  const count = (name: string, value: string): number =>
    answer.split(`\r\n${name}\r\n$${value.length}\r\n${value}\r\n`).length - 1;
  return (
    count('flags', 'master') === 1 &&
    count('flags', 'slave') === replicas &&
    count('master-link-status', 'ok') === replicas &&
    count('flags', 'sentinel') === sentinels - 1 &&
    count('runid', '') === 0
  );
}
