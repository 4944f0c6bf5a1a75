/** A live target, whose servers are controlled by the commands of a context. */
import { lookup } from 'node:dns/promises';
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../base/domain/errors.ts';
import { urlWithoutPassword } from '../../base/domain/full-url.ts';
import {
  displayEndpoint,
  displayTarget,
  type Endpoint,
  type Target,
} from '../../base/domain/target.ts';
import type { ClusterAccess, Member } from '../protocol/cluster-access.ts';
import type { DeploymentDriver } from './driver.ts';
import { hasAbility, serverCommand, type LivePermissions } from './live-permissions.ts';
import { runServerCommand } from './run-command.ts';
import type { ServerSource } from './server-source.ts';
import { customFaultOf, type RecoveryAction } from '../fault-table/server-command.ts';
import type { Undo } from '../recovery/undo-journal.ts';

export function liveDriver(target: Target): DeploymentDriver {
  // The watchdog cleans up workers from the undo journal.
  const adopt = (): void => undefined;
  const close = (): Promise<void> => Promise.resolve();
  return { open: () => Promise.resolve({ target, throwaway: false, logs: [], adopt, close }) };
}

/**
 * Runs no command.
 * @param given replaces the search for the members, which requires a working cluster
 * @throws {UsageError} `unknown-server`
 */
export async function contextSource(
  target: Target,
  access: ClusterAccess,
  permissions: LivePermissions,
  given?: readonly Member[],
): Promise<ServerSource> {
  const { recoveryMs, destructive, failover } = permissions;
  const members = given ?? (await findMembers(target, access, permissions.servers));
  const options = { recoveryMs, password: target.password };
  return {
    target,
    access,
    members,
    recoveryMs,
    protectsData: !destructive,
    can: (ability) => hasAbility(permissions, ability),
    act: (action, member) =>
      runServerCommand(serverCommand(permissions, action, member.name), {
        ...options,
        action,
        member,
      }),
    failover: () => runServerCommand(failover, { ...options, action: 'failover' }),
    undoOf: (action, member, restartsFromLog) =>
      undoEntry(action, member, permissions, restartsFromLog),
    clusterUndo: (entered) => ({
      type: 'restore-cluster',
      target: urlWithoutPassword(entered),
      servers: members.map(({ name, endpoint }) => ({
        name,
        ...endpoint,
        promote: serverCommand(permissions, 'promote', name),
      })),
      folder: process.cwd(),
      isDestructive: destructive,
    }),
  };
}

function undoEntry(
  action: RecoveryAction,
  { name, endpoint }: Member,
  permissions: LivePermissions,
  restartsFromLog: boolean,
): Undo {
  const command = serverCommand(permissions, action, name) ?? '';
  const entry = { name, command, folder: process.cwd(), ...endpoint };
  if (action === 'start') return { type: 'start-server', ...entry, restartsFromLog };
  if (action === 'thaw' || action === 'rejoin') return { type: `${action}-server`, ...entry };
  const fault = permissions.faults.find((one) => one.name === customFaultOf(action));
  return { type: 'end-fault', fault: fault?.name, proof: fault?.proof, ...entry };
}

/** The URL of a context may name only the server that a fault takes away. */
export async function withEveryEntryPoint({
  target,
  access,
  members,
}: ServerSource): Promise<Target> {
  const [first, ...rest] = await access.entryPoints(target, members);
  return first === undefined ? target : { ...target, endpoints: [first, ...rest] };
}

/** A configured server keeps its own address, whose name is resolved for every connection. */
async function findMembers(
  target: Target,
  access: ClusterAccess,
  configured: readonly Member[],
): Promise<readonly Member[]> {
  const addresses = configured.map(({ endpoint }) => endpoint);
  const found = await access.discover(target, addresses);
  const unnamed = new Map<Endpoint, readonly string[]>();
  for (const endpoint of found) unnamed.set(endpoint, await aliasesOf(target, access, endpoint));
  const members: Member[] = [];
  for (const { name, endpoint } of configured) {
    const aliases = await aliasesOf(target, access, endpoint);
    const same = [...unnamed].filter(([, known]) => known.some((one) => aliases.includes(one)));
    for (const [one] of same) unnamed.delete(one);
    const isSame = (one: Endpoint): boolean => isDeepStrictEqual(one, endpoint);
    const isSentinel = target.endpoints.some(isSame) && !found.some(isSame);
    if (same.length > 0) members.push({ name, endpoint });
    else if (!isSentinel) throw notAmong({ name, endpoint }, target, found);
  }
  return [
    ...members,
    ...[...unnamed.keys()].map((endpoint) => ({ name: displayEndpoint(endpoint), endpoint })),
  ];
}

/** Two addresses lead to the same server if they have one of these in common. */
async function aliasesOf(
  target: Target,
  access: ClusterAccess,
  endpoint: Endpoint,
): Promise<readonly string[]> {
  const resolved = await lookup(endpoint.host, { all: true }).catch(() => []);
  return [
    displayEndpoint(endpoint),
    resolved.map(({ address }) => displayEndpoint({ host: address, port: endpoint.port })),
    (await access.identify?.(target, endpoint)) ?? [],
  ].flat();
}

/** A command for a server outside the target would affect an unrelated system. */
function notAmong(
  { name, endpoint }: Member,
  target: Target,
  found: readonly Endpoint[],
): UsageError {
  return new UsageError(
    `server "${name}" at ${displayEndpoint(endpoint)} is down, is listed twice, or is not a server of ${displayTarget(target)}`,
    {
      code: 'unknown-server',
      hint: `its servers: ${found.map(displayEndpoint).join(', ') || 'none was found'}; start the server, or correct its address in the config file`,
    },
  );
}
