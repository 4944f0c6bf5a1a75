/** Undoes what interrupted runs left behind, from their journals: latest action first. */
import { basename } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, TargetError, UndoFailed } from '../base/domain/errors.ts';
import type { Secret, Target } from '../base/domain/target.ts';
import type { Environment } from '../base/domain/env.ts';
import { stringToText } from '../base/domain/text.ts';
import {
  openProcessReader,
  signalGroup,
  type ProcessIdentity,
} from '../base/platform/processes/process-evidence.ts';
import { signalTagged } from '../base/platform/processes/tagged-processes.ts';
import { untilTrue } from '../base/platform/until-true.ts';
import { withObserver } from './protocol/observation.ts';
import { withoutPassword } from './recovery/resource-url.ts';
import { removeMarker } from './live/run-marker.ts';
import { runContainerCommand, type ContainerCommand } from './recovery/container-command.ts';
import { deleteListedKeys } from './recovery/key-list.ts';
import { keepJournalOpen, type OpenJournal } from './recovery/open-journal.ts';
import type { HealSecrets } from './recovery/secrets.ts';
import { removeFolder } from './recovery/remove-folder.ts';
import {
  listJournals,
  markDone,
  journalProcessState,
  readJournal,
  unknownJournals,
  type JournalState,
  type Undo,
  removeIfDone,
  removeJournal,
  type LiveOrigin,
  type PendingUndo,
} from './recovery/undo-journal.ts';
import type { ChaosSystems } from './protocol/systems.ts';
import { entryId } from './recovery/forget.ts';
import {
  healServers,
  isClusterUndo,
  isServerUndo,
  type ClusterUndo,
  type HealAccess,
} from './heal-servers.ts';
import { defaultRecoveryMs } from './fault-table/server-command.ts';

export interface HealResult {
  readonly runId: string;
  /** Descriptions of the undone actions. */
  readonly undone: readonly string[];
  /** What could not be undone, with the reason. */
  readonly left: readonly string[];
  /** The ID of each of those, for `heal --forget`. */
  readonly leftIds: readonly string[];
}

/** The context of a run, as the config file has it now. */
export type CurrentContext = Omit<HealAccess, 'access'>;

/**
 * Undoes the pending actions of every run that has exited. A suspended run (SIGSTOP, Ctrl-Z) is
 * killed first, so that it cannot resume after the rollback. Active runs are skipped.
 */
export async function heal(
  systems: ChaosSystems,
  env: Environment,
  secrets: HealSecrets,
  findContext?: (origin: LiveOrigin) => Promise<CurrentContext | undefined>,
  onNote?: (note: string) => void,
): Promise<readonly HealResult[]> {
  const results: HealResult[] = [];
  for (const journal of listJournals(env)) {
    const owner = await journalProcessState(journal);
    if (owner === 'runs') continue;
    const ended = owner === 'stopped' ? [await endStopped(journal)] : [];
    const context = journal.live && (await findContext?.(journal.live));
    // Reread the journal to include the run's final entries. Its watchdog may have finished it.
    const final = readJournal(journal.file) ?? { ...journal, pending: [] };
    const result = await healJournal(systems, final, secrets, { context, onNote });
    results.push({ ...result, undone: [...ended, ...result.undone] });
  }
  return [...results, ...unknownJournals(env).map(notRead)];
}

function notRead(file: string): HealResult {
  const what = `the entries of ${file}: the file is damaged, or is from another version of fencepost`;
  const runId = basename(file, '.jsonl');
  return { runId, undone: [], left: [what], leftIds: [runId] };
}

const endsWithinMs = 5000;

/**
 * Kills a suspended run.
 * @returns a description of the action
 * @throws {UndoFailed} if the process does not exit
 */
export async function endStopped(journal: JournalState): Promise<string> {
  const { pid } = journal.owner;
  if ((await journalProcessState(journal)) === 'stopped') process.kill(pid, 'SIGKILL');
  const isGone = async (): Promise<boolean> => (await journalProcessState(journal)) === 'gone';
  if (!(await untilTrue(isGone, endsWithinMs))) {
    throw new UndoFailed(`run ${journal.runId} (pid ${pid}) is stopped and cannot be terminated`, {
      code: 'run-not-ended',
      hint: `terminate it: kill -KILL ${pid}`,
    });
  }
  return `the run itself, which was stopped (pid ${pid})`;
}

interface Healer {
  readonly context?: CurrentContext | undefined;
  readonly isWatchdog?: boolean;
  readonly onNote?: ((note: string) => void) | undefined;
}

/**
 * Undoes one journal, the servers first. Idempotent. Failed entries stay in the journal.
 * Call it right after reading the journal, because another process may delete the file.
 */
export async function healJournal(
  systems: ChaosSystems,
  journal: JournalState,
  secrets: HealSecrets,
  healer: Healer = {},
): Promise<HealResult> {
  const opened = keepJournalOpen(journal.file);
  try {
    return await undoEntries(systems, journal, secrets, { ...healer, opened });
  } finally {
    opened.close();
  }
}

async function undoEntries(
  systems: ChaosSystems,
  journal: JournalState,
  secrets: HealSecrets,
  { context, isWatchdog = false, onNote, opened }: Healer & { readonly opened: OpenJournal },
): Promise<HealResult> {
  const { runId, file, pending } = journal;
  const result = { runId, undone: [] as string[], left: [] as string[], leftIds: [] as string[] };
  const open = new Set(pending);
  const onDone = (entry: PendingUndo, isSilent: boolean): boolean => {
    open.delete(entry);
    if (!isSilent) result.undone.push(entry.what);
    return markDone(file, entry.id) === undefined;
  };
  const onLeft = (entry: PendingUndo, reason: string): void => {
    open.delete(entry);
    result.left.push(`${entry.what}: ${reason}`);
    result.leftIds.push(entryId(journal, entry));
  };
  const access = await accessTo(systems, journal, secrets, context);
  const targetOf = (url: string): Target =>
    access.target ?? { ...systems.parseTarget(url), password: secrets.password };
  const cleanUp = async (isChosen: (undo: Undo) => boolean, withinMs: number): Promise<void> => {
    const deadline = performance.now() + withinMs;
    for (const entry of [...open].filter(({ undo }) => isChosen(undo))) {
      const { undo } = entry;
      try {
        if (isCleanup(undo)) await applyUntil(systems, deadline, undo, { ...secrets, targetOf });
        onDone(entry, !isCleanup(undo));
      } catch (error) {
        onLeft(entry, errorMessage(error));
      }
    }
  };
  // A paused server would keep the cluster from being restored.
  if (!pending.some(({ undo }) => isServerUndo(undo))) await cleanUp(isServerChange, 0);
  if (pending.some(({ undo }) => isClusterUndo(undo))) {
    const healing = { isWatchdog, opened, onDone, onLeft, onNote };
    const failure = await healServers(systems, journal, access, healing).catch(errorMessage);
    for (const entry of [...open].filter(({ undo }) => isClusterUndo(undo)))
      onLeft(entry, failure ?? 'the cluster was not checked');
  }
  // Restarted servers need time to become ready, for example to elect a leader.
  await cleanUp(() => true, result.undone.length > 0 ? access.recoveryMs : 0);
  // A full disk takes no marks, but lets the file be removed.
  if (result.left.length > 0) removeIfDone(file);
  else if (!removeJournal(file)) onNote?.(`${file} is finished, but cannot be removed`);
  return result;
}

async function accessTo(
  systems: ChaosSystems,
  { live }: JournalState,
  secrets: HealSecrets,
  context: CurrentContext | undefined,
): Promise<HealAccess> {
  const target = context?.target ?? (live && systems.parseTarget(live.target));
  return {
    servers: [],
    faults: [],
    recoveryMs: live?.recoveryMs ?? defaultRecoveryMs,
    ...context,
    target: target && { ...target, password: target.password ?? secrets.password },
    access: target && (await systems.supportOf(target.kind).cluster?.()),
  };
}

type Cleanup = Exclude<Undo, ClusterUndo | { type: 'await-command' | 'ends-with-run' }>;

function isCleanup(undo: Undo): undo is Cleanup {
  return !isClusterUndo(undo) && undo.type !== 'await-command' && undo.type !== 'ends-with-run';
}

interface Logins extends Pick<HealSecrets, 'resourceUrl'> {
  /** Adds the current account to the URL of an entry. */
  readonly targetOf: (url: string) => Target;
}

/** Retries after a TargetError until the deadline. */
async function applyUntil(
  systems: ChaosSystems,
  deadline: number,
  undo: Cleanup,
  logins: Logins,
): Promise<void> {
  for (;;) {
    try {
      if (isServerChange(undo)) await revertServer(systems, undo, logins.targetOf(undo.target));
      else await apply(systems, undo, logins);
      return;
    } catch (error) {
      if (!(error instanceof TargetError) || performance.now() > deadline) throw error;
      await delay(pollIntervalMs);
    }
  }
}

async function apply(
  systems: ChaosSystems,
  undo: Exclude<Cleanup, ServerChange>,
  { targetOf, resourceUrl }: Logins,
): Promise<void> {
  switch (undo.type) {
    case 'kill-group':
      await signalGroup(undo.group, 'SIGKILL', openProcessReader());
      return;
    case 'kill-tagged':
      signalTagged(undo.tag, 'SIGKILL');
      return;
    case 'remove-folder':
      signalTagged(undo.tag, 'SIGKILL');
      return removeFolder(undo.path);
    case 'stop-container':
      return stopContainer(undo.stop);
    case 'end-resource':
      return endResource(undo.group);
    case 'remove-keys':
      return removeKeys(systems, undo, targetOf(undo.target));
    case 'delete-test-keys':
      return deleteTestKeys(systems, undo.file, targetOf(undo.target));
    case 'release-marker':
      return removeMarker(systems, targetOf(undo.target), stringToText(undo.owner));
    case 'drop-schema':
      return dropSchema(systems, fullUrl(undo.url, resourceUrl), undo.run);
    case 'not-known':
      throw unknownUndo();
  }
}

function dropSchema(systems: ChaosSystems, url: string, run: string): Promise<void> {
  const { dropRunSchema } = systems.supportOf('sql');
  if (dropRunSchema === undefined) throw unknownUndo();
  return dropRunSchema(url, run);
}

async function deleteTestKeys(systems: ChaosSystems, file: string, target: Target): Promise<void> {
  const connection = await systems.supportOf(target.kind).openKeys?.(target);
  if (connection === undefined) throw unknownUndo();
  await deleteListedKeys(file, connection.keys ?? []).finally(() => connection.close());
}

async function stopContainer(stop: ContainerCommand): Promise<void> {
  const failure = await runContainerCommand(stop);
  if (failure === undefined) return;
  throw new UndoFailed(
    `app.container.stop failed (${failure}). If the container is gone, use heal --forget`,
    { code: 'container-not-stopped' },
  );
}

function unknownUndo(): UndoFailed {
  return new UndoFailed(
    'another version of fencepost made this change: run heal with that version',
    {
      code: 'undo-not-known',
    },
  );
}

type ServerChange = Extract<Undo, { target: string; host: string }>;

const isServerChange = (undo: Undo): undo is ServerChange => 'target' in undo && 'host' in undo;

function revertServer(systems: ChaosSystems, undo: ServerChange, target: Target): Promise<void> {
  const revert = systems.supportOf(target.kind).undoHandlers?.[undo.handler ?? undo.type];
  if (revert === undefined) throw unknownUndo();
  return revert(target, { host: undo.host, port: undo.port }, undo.details ?? []);
}

const resourceEndsWithinMs = 5000;
const pollIntervalMs = 25;

/** Gives the resource time to exit first: it has the credentials to clean up its own database. */
async function endResource(group: ProcessIdentity): Promise<void> {
  const reader = openProcessReader();
  const deadline = performance.now() + resourceEndsWithinMs;
  for (;;) {
    const facts = await reader.read(group.pid);
    if (facts?.startTime !== group.startTime || facts.state === 'Z') return;
    if (facts.state === 'T' || performance.now() > deadline) break;
    await delay(pollIntervalMs);
  }
  await signalGroup(group, 'SIGKILL', reader);
}

/**
 * Returns `given` if it matches the journal's URL. Otherwise PGPASSWORD or ~/.pgpass is required.
 */
function fullUrl(url: string, given: Secret | undefined): string {
  const full = given?.reveal();
  return full !== undefined && URL.canParse(full) && withoutPassword(full) === url ? full : url;
}

const requestTimeoutMs = 5000;

async function removeKeys(
  systems: ChaosSystems,
  undo: Extract<Undo, { type: 'remove-keys' }>,
  target: Target,
): Promise<void> {
  const protocol = await systems.openProtocol(undo.protocol, target.kind);
  try {
    const options = { target, requestTimeoutMs, clientName: 'fencepost-heal' };
    await withObserver(protocol, options, (observer) => observer.cleanUp(undo.prefix));
  } catch (error) {
    if (undo.throwaway && error instanceof TargetError) return;
    throw error;
  }
}
