/** Judges a user's command by its effect, because an exit code proves nothing. */
import { FaultNotApplied } from '../../base/domain/errors.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { isInjection, recoveryOf, type Injection } from '../fault-table/server-command.ts';
import type { Member } from '../protocol/cluster-access.ts';
import { replicaSetsOf } from '../protocol/survival.ts';
import { hasTimedOut } from './server-command.ts';
import {
  effectAfterFailureMs,
  probeIntervalMs,
  type CommandFailure,
  type ServerSource,
} from './server-source.ts';
import { isAffected, isAnswering, type ServerReach } from './server-state.ts';

export type ClusterReach = ServerReach & Pick<ServerSource, 'members'>;

/** A command that disturbs a cluster. An undo is not one, because it must be harmless on a healthy server. */
export interface ClusterCommand {
  readonly action: Injection | 'promote' | 'failover';
  /** Absent for `failover`. */
  readonly member?: Member | undefined;
  /** For `kill` and `promote`, the ID of the server's process. For `failover`, those of the primaries. */
  readonly idBefore?: string | undefined;
}

export function commandText({ action, member }: ClusterCommand): string {
  return `"${action}" command${member === undefined ? '' : ` for server ${member.name}`}`;
}

/** Call it before the command runs. It reads what the command is going to change. */
export async function describeCommand(
  reach: ClusterReach,
  action: 'kill' | 'promote' | 'failover',
  member?: Member,
): Promise<ClusterCommand> {
  const idBefore = await (member === undefined ? primaryIds(reach) : idAt(reach, member.endpoint));
  return { action, member, idBefore };
}

/** A kill has taken effect also if a supervisor has already replaced the process. */
export async function hasTakenEffect(
  reach: ClusterReach,
  command: ClusterCommand,
): Promise<boolean> {
  const { action, member, idBefore } = command;
  const hasChanged = (id: string | undefined): boolean =>
    id !== undefined && idBefore !== undefined && id !== idBefore;
  if (member === undefined) return hasChanged(await primaryIds(reach));
  if (action === 'kill')
    return !(await isAnswering(reach, member)) || hasChanged(await idAt(reach, member.endpoint));
  if (isInjection(action)) return (await isAffected(reach, member, recoveryOf(action))) === true;
  return idBefore !== undefined && idBefore === (await idAt(reach, reach.target?.endpoints[0]));
}

async function idAt(
  { access, target }: ServerReach,
  endpoint: Member['endpoint'] | undefined,
): Promise<string | undefined> {
  return target && endpoint && access?.identify?.(target, endpoint);
}

/** Undefined unless the cluster is whole. */
async function primaryIds(reach: ClusterReach): Promise<string | undefined> {
  const { access, target, members } = reach;
  const health = target && (await access?.health(target, members));
  if (health === undefined || health.problems.length > 0) return undefined;
  const names = replicaSetsOf(health).map(({ primary }) => primary);
  const primaries = members.filter(({ name }) => names.includes(name));
  return (await Promise.all(primaries.map(({ endpoint }) => idAt(reach, endpoint)))).join();
}

/**
 * Polls while the command runs, because a supervisor can restart a server before the command exits.
 * A command that fails but has its effect counts: killing a host also ends the SSH session.
 */
export async function watchEffect(
  what: string,
  command: Promise<CommandFailure>,
  hasEffect: () => Promise<boolean>,
  withinMs: number,
  intervalMs = probeIntervalMs,
): Promise<boolean> {
  const seen = { exit: false, effect: false };
  const [failure] = await Promise.all([
    command.finally(() => (seen.exit = true)),
    untilTrue(
      async () => seen.exit || (seen.effect = await hasEffect()),
      Infinity,
      undefined,
      intervalMs,
    ),
  ]);
  const leftMs = failure === undefined ? withinMs : Math.min(withinMs, effectAfterFailureMs);
  if (seen.effect || (await untilTrue(hasEffect, leftMs, undefined, intervalMs))) return true;
  if (failure !== undefined) throw commandFailed(what, failure);
  return false;
}

export function commandFailed(what: string, failure: string): FaultNotApplied {
  return new FaultNotApplied(`the ${what} failed: ${failure}`, {
    code: hasTimedOut(failure) ? 'command-timed-out' : 'server-command',
    hint: 'run the command manually to find the cause; the fault is now being undone',
  });
}
