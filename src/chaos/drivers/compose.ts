/** The servers of a private copy of a Compose project. A fixed subnet exists only once, so a run has one copy. */
import { errorMessage } from '../../base/domain/errors.ts';
import { defaultRecoveryMs, type ServerAction } from '../fault-table/server-command.ts';
import type { Target } from '../../base/domain/target.ts';
import type { CopiedDeployment } from '../lab/compose/deployment.ts';
import type { ServerGroup } from '../lab/compose/groups.ts';
import type { ComposeCopy } from '../lab/compose/start-copy.ts';
import type { ClusterHealth, Member } from '../protocol/cluster-access.ts';
import type { ChaosSystems } from '../protocol/systems.ts';
import type { Deployment, DeploymentDriver } from './driver.ts';
import { moveAddress } from './moved-address.ts';
import { ServerDriver } from './server-driver.ts';
import { pollHealth } from './server-source.ts';

/** The servers of a copy are ready, but may not yet agree on each other's state. */
const wholeWithinMs = 5000;
const containerActions = ['kill', 'start', 'freeze', 'thaw', 'isolate', 'rejoin'] as const;

/** What decides whether a fault can run on a copy. */
export interface CopyShape {
  /** Without sentinels. */
  readonly servers: number;
  readonly hasReplicas: boolean;
  /** A fault on one server would also hit another. */
  readonly sharesContainers: boolean;
  /** Known only after the start. */
  readonly health?: ClusterHealth | undefined;
}

export interface ComposeServers {
  readonly target: Target;
  /** Undefined if the system has no server faults. Call it again after `renew`. */
  newDriver(): ServerDriver | undefined;
  /** Replaces the servers by new ones at the same target. */
  renew(): Promise<void>;
  close(): Promise<void>;
}

/** Before the start, each node is assumed to have a replica. */
export function shapeOf(group: ServerGroup | CopiedDeployment, health?: ClusterHealth): CopyShape {
  const { servers } = group;
  const data = servers.filter(({ role }) => role !== 'sentinel');
  const containers = servers.flatMap((one) => ('copy' in one ? [one.copy] : []));
  return {
    servers: data.length,
    hasReplicas:
      data.length > 1 &&
      data.some((one) =>
        'copy' in one ? 'follows' in one && one.follows === true : one.role !== 'primary',
      ),
    sharesContainers: new Set(containers).size < containers.length,
    health,
  };
}

function membersOf({ servers }: CopiedDeployment): readonly Member[] {
  return servers
    .filter(({ role }) => role !== 'sentinel')
    .map(({ copy, target }) => ({ name: copy.name, endpoint: target.endpoints[0] }));
}

/** Undefined unless it is a whole cluster. The server driver checks again before each fault. */
export async function copyHealth(
  systems: ChaosSystems,
  deployment: CopiedDeployment,
  signal: AbortSignal,
): Promise<ClusterHealth | undefined> {
  const { kind, target, natMap } = deployment;
  const members = membersOf(deployment);
  const access = await systems.supportOf(kind).cluster?.();
  if (access === undefined || members.length < 2) return undefined;
  const read = (): Promise<ClusterHealth> => access.health({ ...target, natMap }, members);
  const health = await pollHealth(read, wholeWithinMs, signal);
  return health.problems.length === 0 ? health : undefined;
}

export async function composeServers(
  systems: ChaosSystems,
  deployment: CopiedDeployment,
): Promise<ComposeServers> {
  const { kind, servers, natMap } = deployment;
  const access = await systems.supportOf(kind).cluster?.();
  const members = membersOf(deployment);
  // Without an election, clients reach a promoted replica through an address that moves.
  const roles = new Set(servers.map(({ role }) => role));
  let [primary] = deployment.target.endpoints;
  const moving =
    access?.promote && roles.has('replica') && !roles.has('sentinel')
      ? await moveAddress({ host: '127.0.0.1', port: 0 }, () => primary)
      : undefined;
  const target: Target = { ...deployment.target, ...(moving && { endpoints: [moving.endpoint] }) };
  const act = async (action: ServerAction, member: Member): Promise<void> => {
    const onContainer = containerActions.find((one) => one === action);
    if (onContainer !== undefined) return deployment.act(onContainer, member.name);
    if (action !== 'promote') throw new Error(`a copy cannot ${action} a server`);
    await access?.promote?.(target, member);
    primary = member.endpoint;
  };
  const recoveryMs = 2 * (defaultRecoveryMs + ((await access?.detectionMs?.(target)) ?? 0));
  return {
    target,
    newDriver: () =>
      access &&
      new ServerDriver({
        target: { ...target, natMap },
        access,
        members,
        recoveryMs,
        protectsData: false,
        can: (ability) => ability !== 'failover' && (ability !== 'promote' || moving !== undefined),
        act: (action, member) => act(action, member).then(() => undefined, errorMessage),
      }),
    renew() {
      [primary] = deployment.target.endpoints;
      return deployment.renew();
    },
    close: async () => moving?.close(),
  };
}

/** As in the lab, each execution begins with servers on which no fault has acted. */
export function composeDriver(
  { adopt }: ComposeCopy,
  deployment: CopiedDeployment,
  servers: ComposeServers,
): DeploymentDriver {
  let isUsedUp = false;
  const shared: Deployment = {
    target: servers.target,
    throwaway: true,
    logs: deployment.logs,
    adopt,
    close: () => Promise.resolve(),
    async lend(changesServers, execute) {
      if (isUsedUp) await servers.renew();
      isUsedUp = changesServers;
      const result = await execute({ ...shared, servers: servers.newDriver() });
      if (changesServers) await deployment.saveLogs();
      return result;
    },
  };
  return { open: () => Promise.resolve(shared) };
}
