/** Restores the cluster on which an interrupted run left a fault. Its journal says where to look. */
import { errorMessage, UndoFailed, type FencepostError } from '../base/domain/errors.ts';
import { safeStepsText } from './model/cluster-report.ts';
import type { RecoveryAction, ServerAction } from './fault-table/server-command.ts';
import { displayTarget } from '../base/domain/target.ts';
import { stringToText } from '../base/domain/text.ts';
import { untilTrue } from '../base/platform/until-true.ts';
import { serverCommand, type LivePermissions } from './drivers/live-permissions.ts';
import { lateProblem, type LateCommand } from './drivers/late-commands.ts';
import type { RepairSource } from './drivers/repairer.ts';
import {
  restoreCluster,
  type RestoreResult,
  type Suspect,
  type WholeCheck,
} from './drivers/restore.ts';
import { runServerCommand } from './drivers/run-command.ts';
import { commandLimitMs } from './drivers/server-command.ts';
import { intervalFor, isAffected, isAnswering, type ServerReach } from './drivers/server-state.ts';
import { isLatestWitness, isWitnessKept, removeWitness } from './drivers/witness.ts';
import { MarkerClaim } from './live/marker-claim.ts';
import { problemTexts, type Member } from './protocol/cluster-access.ts';
import type { ChaosSystems } from './protocol/systems.ts';
import type { OpenJournal } from './recovery/open-journal.ts';
import type { JournalState, PendingUndo, Undo } from './recovery/undo-journal.ts';

/** How to reach the servers of a journal now. These commands replace those in the journal. */
export type HealAccess = Omit<ServerReach, 'act'> & Pick<LivePermissions, 'servers' | 'faults'>;

type ServerUndo = Extract<Undo, { command: string }>;
type UndoOf<Type> = Extract<Undo, { type: Type }>;
type Entry<Kind extends Undo> = PendingUndo & { readonly undo: Kind };

/** The entries that `healServers` deals with. */
export type ClusterUndo = ServerUndo | UndoOf<'restore-cluster' | 'check-witness' | 'late-command'>;

export interface ServersHealing {
  /** The caller is the run's watchdog. */
  readonly isWatchdog: boolean;
  /** The file of the journal, open since it was read. */
  readonly opened: OpenJournal;
  /** @param isSilent the entry recorded no change of its own @returns whether the file shows it as done */
  onDone(entry: PendingUndo, isSilent: boolean): boolean;
  onLeft(entry: PendingUndo, reason: string): void;
  readonly onNote?: ((note: string) => void) | undefined;
}

export function isServerUndo(undo: Undo): undo is ServerUndo {
  return 'command' in undo;
}

export function isClusterUndo(undo: Undo): undo is ClusterUndo {
  return (
    isServerUndo(undo) || ['restore-cluster', 'check-witness', 'late-command'].includes(undo.type)
  );
}

function entryOfType<Type extends Undo['type']>(
  pending: readonly PendingUndo[],
  type: Type,
): Entry<UndoOf<Type>> | undefined {
  return pending.find((entry): entry is Entry<UndoOf<Type>> => entry.undo.type === type);
}

function serverEntries(pending: readonly PendingUndo[]): readonly Entry<ServerUndo>[] {
  return pending.filter((entry): entry is Entry<ServerUndo> => isServerUndo(entry.undo));
}

function actionOf({ type, fault = '' }: ServerUndo): RecoveryAction {
  const actions = {
    'start-server': 'start',
    'thaw-server': 'thaw',
    'rejoin-server': 'rejoin',
    'end-fault': `end ${fault}`,
  } as const;
  return actions[type];
}

/** @throws {TargetError} `target-in-use` */
export async function healServers(
  systems: ChaosSystems,
  journal: JournalState,
  access: HealAccess,
  healing: ServersHealing,
): Promise<void> {
  const { pending } = journal;
  const source = journalSource(systems, pending, access);
  const { target, recoveryMs } = source;
  const owner = entryOfType(pending, 'release-marker')?.undo.owner;
  const deadOwner = owner === undefined ? undefined : stringToText(owner);
  const claim =
    target &&
    new MarkerClaim(systems, target, {
      recoveryMs,
      deadOwner,
      isHeir: healing.isWatchdog,
      onNote: healing.onNote,
    });
  const late = lateCommandsIn(pending, source, healing);
  try {
    const restoration = await restoreCluster(source, {
      lateCommands: () => [...late.values()],
      suspects: serverEntries(pending).map((entry) => suspectOf(entry, pending, source, healing)),
      takeMarker: async () => (await claim?.take()) === true || isLatestRun(source, pending),
      whole: wholeCheck(source, pending, healing.opened),
      onRepair: ({ text }) => healing.onNote?.(`asked the cluster to ${text}`),
      onNote: healing.onNote,
    });
    if (restoration.safeSteps.length > 0) healing.onNote?.(safeStepsText(restoration.safeSteps));
    for (const [entry, command] of late) healing.onLeft(entry, `it ${lateProblem(command).text}`);
    await closeEntries(source, pending, restoration, healing);
  } finally {
    await claim?.release();
  }
}

/** The marker cannot be read while the cluster waits for the promotion that this run owes it. */
async function isLatestRun(
  { access, target, members }: RepairSource,
  pending: readonly PendingUndo[],
): Promise<boolean> {
  const keys = entryOfType(pending, 'check-witness')?.undo.keys;
  if (access === undefined || target === undefined || keys === undefined) return false;
  return isLatestWitness({ access, target }, members, keys);
}

/** A command that timed out, or that was running when its run died. */
function unfinishedCommand(
  undo: Undo,
  recoveryMs: number,
): (Omit<LateCommand, 'member' | 'onSeen'> & { readonly server?: string | undefined }) | undefined {
  if (undo.type === 'late-command') return undo;
  if (undo.type !== 'await-command' || undo.running === undefined) return undefined;
  return { ...undo.running, awaitedUntilMs: undo.endsMs + recoveryMs };
}

/** Each command leaves the result once its effect is seen. */
function lateCommandsIn(
  pending: readonly PendingUndo[],
  { members, recoveryMs }: RepairSource,
  healing: ServersHealing,
): ReadonlyMap<PendingUndo, LateCommand> {
  const late = new Map<PendingUndo, LateCommand>();
  for (const entry of pending) {
    const undo = unfinishedCommand(entry.undo, recoveryMs);
    if (undo === undefined) continue;
    const onSeen = (): void => {
      late.delete(entry);
      healing.onDone(entry, true);
    };
    late.set(entry, { ...undo, member: members.find(({ name }) => name === undo.server), onSeen });
  }
  return late;
}

/** The witness leaves the journal before the cluster, or a crash in between would look like a loss. */
async function closeEntries(
  { access, target }: RepairSource,
  pending: readonly PendingUndo[],
  { failures, problems }: RestoreResult,
  healing: ServersHealing,
): Promise<void> {
  const cluster = entryOfType(pending, 'restore-cluster');
  const witness = entryOfType(pending, 'check-witness');
  if (cluster === undefined || access === undefined || target === undefined) return;
  if (failures.length + problems.length > 0) {
    const reasons = problems.length > 0 ? problemTexts({ problems }) : failures.map(errorMessage);
    healing.onLeft(cluster, `it is not whole: ${reasons.join('; ')}`);
    if (witness !== undefined) healing.onLeft(witness, 'it has not passed');
    return;
  }
  if (witness !== undefined) {
    if (healing.onDone(witness, true)) await removeWitness({ access, target }, witness.undo.keys);
    healing.onNote?.(`the cluster at ${displayTarget(target)} is whole`);
  }
  healing.onDone(cluster, true);
}

/** Undefined for the journal of an earlier version, which does not list every member. */
function wholeCheck(
  { access, target, members }: RepairSource,
  pending: readonly PendingUndo[],
  journal: OpenJournal,
): WholeCheck | undefined {
  if (!entryOfType(pending, 'restore-cluster') || !access || !target) return undefined;
  const witness = entryOfType(pending, 'check-witness');
  return {
    readProblems: async () => (await access.health(target, members)).problems,
    async isDataKept() {
      if (!witness || (await isWitnessKept({ access, target }, witness.undo.keys))) return true;
      // Another process that has seen the witness marks its entry, and then removes it.
      const state = journal.stateOf(witness.id);
      if (state !== 'unknown') return state === 'done';
      throw new UndoFailed('the witness is gone, and so is the journal that would show why', {
        code: 'server-not-back',
      });
    },
  };
}

/** The journal of an earlier version lists only the servers with a fault, so the context adds the others. */
function journalSource(
  systems: ChaosSystems,
  pending: readonly PendingUndo[],
  access: HealAccess,
): RepairSource {
  const cluster = entryOfType(pending, 'restore-cluster')?.undo;
  const undos = serverEntries(pending).map(({ undo }) => undo);
  const listed = [...(cluster?.servers ?? []), ...undos].map(({ name, host, port }) => ({
    name,
    endpoint: { host, port },
  }));
  const current = access.servers.filter(
    ({ name }) => cluster === undefined || listed.some((one) => one.name === name),
  );
  const members = [...new Map([...listed, ...current].map((one) => [one.name, one])).values()];
  const commandOf = (action: ServerAction, name: string): string | undefined =>
    serverCommand(access, action, name) ?? savedCommand(pending, action, name)?.command;
  const { recoveryMs } = access;
  const password = access.target?.password;
  // The URL of the context may name only the server that is down.
  const endpoints = cluster && systems.parseTarget(cluster.target).endpoints;
  return {
    access: access.access,
    target: access.target && { ...access.target, ...(endpoints && { endpoints }) },
    recoveryMs,
    members,
    protectsData: cluster?.isDestructive !== true,
    can: (ability) =>
      ability !== 'failover' && members.every(({ name }) => commandOf(ability, name) !== undefined),
    act(action, member) {
      const folder = (savedCommand(pending, action, member.name) ?? cluster ?? undos[0])?.folder;
      return runServerCommand(commandOf(action, member.name), {
        action,
        member,
        recoveryMs,
        password,
        ...(folder !== undefined && { folder }),
      });
    },
  };
}

/** Undefined if no entry has this action for this server. */
function savedCommand(
  pending: readonly PendingUndo[],
  action: ServerAction,
  name: string,
): { readonly command: string | undefined; readonly folder: string } | undefined {
  if (action === 'promote') {
    const cluster = entryOfType(pending, 'restore-cluster')?.undo;
    const command = cluster?.servers.find((one) => one.name === name)?.promote;
    return cluster && { command, folder: cluster.folder };
  }
  for (const { undo } of serverEntries(pending)) {
    if (undo.name !== name) continue;
    if (action === actionOf(undo)) return undo;
    if (undo.fault !== undefined && action === `proof ${undo.fault}`)
      return { command: undo.proof, folder: undo.folder };
  }
  return undefined;
}

function suspectOf(
  entry: Entry<ServerUndo>,
  pending: readonly PendingUndo[],
  source: RepairSource,
  healing: ServersHealing,
): Suspect {
  const { name, host, port, restartsFromLog } = entry.undo;
  const member = source.members.find((one) => one.name === name) ?? {
    name,
    endpoint: { host, port },
  };
  return {
    member,
    undo: actionOf(entry.undo),
    restartsFromLog,
    injection: untilCommandsEnd(entry.undo, pending, source),
    onBack() {
      healing.onDone(entry, false);
    },
    onFailure({ message }: FencepostError) {
      healing.onLeft(entry, message);
    },
  };
}

/** Waits for those commands of the run that may still act on this server, or on the target's address. */
async function untilCommandsEnd(
  entry: ServerUndo,
  pending: readonly PendingUndo[],
  source: RepairSource,
): Promise<void> {
  const { name, host, port } = entry;
  const undo = actionOf(entry);
  const [address] = source.target?.endpoints ?? [];
  for (const { undo: command } of pending) {
    if (command.type !== 'await-command') continue;
    const { down, endsMs } = command;
    if (down !== undefined && (down.host !== host || down.port !== port)) continue;
    // Clamp the wait, because the wall clock may have changed.
    const leftMs = Math.min(endsMs - Date.now(), commandLimitMs(source.recoveryMs));
    const at = (endpoint: Member['endpoint']): Member => ({ name, endpoint });
    const isOver = async (): Promise<boolean> =>
      down === undefined
        ? address !== undefined && isAnswering(source, at(address))
        : (await isAffected(source, at(down), undo)) === true;
    await untilTrue(isOver, leftMs, undefined, intervalFor(undo));
  }
}
