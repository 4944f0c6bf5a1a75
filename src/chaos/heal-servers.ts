/** Brings back the servers on which an interrupted run left a fault. */
import type { RecoveryAction } from '../domain/run/server-command.ts';
import { untilTrue } from '../platform/until-true.ts';
import { serverCommand, type LivePermissions } from './drivers/live-permissions.ts';
import { commandLimitMs, runServerCommand } from './drivers/server-command.ts';
import { intervalFor, isAffected, requireBack, type ServerReach } from './drivers/server-state.ts';
import type { PendingUndo, Undo } from './recovery/undo-journal.ts';

/** How to reach the servers of a journal now. These commands replace those in the journal. */
export type HealAccess = Omit<ServerReach, 'act'> & Pick<LivePermissions, 'servers' | 'faults'>;

export type ServerUndo = Extract<Undo, { command: string }>;

export function isServerUndo(undo: Undo): undo is ServerUndo {
  return 'command' in undo;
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

/** Resolves once the server is seen to be back. @throws {UndoFailed} */
export async function healServer(
  entry: ServerUndo,
  pending: readonly PendingUndo[],
  access: HealAccess,
): Promise<void> {
  const { name, folder, host, port } = entry;
  const { target, servers, recoveryMs } = access;
  const undo = actionOf(entry);
  const member = servers.find((one) => one.name === name) ?? { name, endpoint: { host, port } };
  const reach: ServerReach = {
    ...access,
    act: (action) =>
      runServerCommand(
        serverCommand(access, action, name) ?? (action === undo ? entry.command : entry.proof),
        { action, member, recoveryMs, folder, password: target?.password },
      ),
  };
  // An undo that overtook the run's own command would do nothing.
  for (const { undo: command } of pending) {
    if (command.type !== 'await-command') continue;
    const { down, endsMs } = command;
    if (down !== undefined && (down.host !== host || down.port !== port)) continue;
    // Clamp the wait, because the wall clock may have changed.
    const leftMs = Math.min(endsMs - Date.now(), commandLimitMs(recoveryMs));
    const isOver = async (): Promise<boolean> =>
      down !== undefined && (await isAffected(reach, { name, endpoint: down }, undo)) === true;
    await untilTrue(isOver, leftMs, undefined, intervalFor(undo));
  }
  await requireBack(reach, member, undo, await reach.act(undo, member));
}
