/** Where the servers of a run come from: the lab, a Compose file or a context. A source acts, and checks nothing. */
import type { FailoverMeans } from '../protocol/survival.ts';
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerAbility, ServerAction, RecoveryAction } from '../fault-table/server-command.ts';
import type { Target } from '../../base/domain/target.ts';
import type { ClusterAccess, ClusterHealth, Member } from '../protocol/cluster-access.ts';
import type { Undo } from '../recovery/undo-journal.ts';

/** The cause of a failure, or undefined after a success. */
export type CommandFailure = string | undefined;

export interface ServerSource {
  readonly target: Target;
  readonly access: ClusterAccess;
  readonly members: readonly Member[];
  /** The longest wait for a failover or a restart. */
  readonly recoveryMs: number;
  /** No fault may lose the data of other clients. */
  readonly protectsData: boolean;
  /** The most servers that the plan has down at once. Absent in the lab. */
  readonly mostDown?: number;
  /** The plan says that the restart of a killed primary can lose all data. */
  readonly mayLoseAllData?: boolean;
  /** The replica on which `freeze` is tried before a primary is frozen. Absent if the user overrode that guard. */
  readonly trialReplica?: Member | undefined;
  can(ability: ServerAbility): boolean;
  /** Does nothing if the source lacks the ability. */
  act(action: ServerAction, member: Member): Promise<CommandFailure>;
  failover?(): Promise<CommandFailure>;
  /** How another process brings the server back. Absent if the server ends with the run. */
  undoOf?(action: RecoveryAction, member: Member, restartsFromLog: boolean): Undo;
  /** How another process finds the members, and promotes one. Absent like `undoOf`. */
  clusterUndo?(target: Target): Undo;
  /** Only the lab can touch data files and clocks. */
  readonly lab?: {
    startEmpty(member: Member): Promise<CommandFailure>;
    advanceClock(name: string, byMs: number): void;
  };
}

type Abilities = Pick<ServerSource, 'can'> & { readonly target?: Target | undefined };

export function canFreeze(source: Abilities): boolean {
  return source.can('freeze') && source.can('thaw');
}

function lacksElection({ target }: Abilities): boolean {
  return target?.scheme.failover?.lacksElection === true;
}

/** Whether anything can replace a primary: an election, or the source's command. */
export function canPromote(source: Abilities): boolean {
  return !lacksElection(source) || source.can('promote');
}

/** Whether the servers hold no election, and the source's command promotes a replica. */
export function promotesByCommand(source: Abilities): boolean {
  return lacksElection(source) && source.can('promote');
}

export function failoverMeansOf(
  source: Abilities & Pick<ServerSource, 'protectsData'>,
): FailoverMeans {
  return {
    canFreeze: canFreeze(source),
    canPromote: canPromote(source),
    protectsData: source.protectsData,
  };
}

/** A command that failed may still take effect. */
export const effectAfterFailureMs = 5000;
export const probeIntervalMs = 50;
export const healthIntervalMs = 200;

/** Reads the health until the cluster is whole, or the time is up. Returns the last reading. */
export async function pollHealth(
  read: () => Promise<ClusterHealth>,
  withinMs: number,
  signal?: AbortSignal,
): Promise<ClusterHealth> {
  const deadlineMs = performance.now() + withinMs;
  for (;;) {
    const health = await read();
    if (health.problems.length === 0 || performance.now() >= deadlineMs) return health;
    await delay(healthIntervalMs, undefined, { signal });
  }
}
