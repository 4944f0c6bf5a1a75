/** Undoes what interrupted runs left behind, from their journals: latest action first. */
import { rmSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, TargetError, UndoFailed } from '../domain/errors.ts';
import type { Secret, Target } from '../domain/target.ts';
import type { Environment } from '../domain/env.ts';
import { stringToText } from '../domain/text.ts';
import {
  openProcessReader,
  signalGroup,
  type ProcessIdentity,
} from '../platform/processes/process-evidence.ts';
import { signalTagged } from '../platform/processes/tagged-processes.ts';
import { untilTrue } from '../platform/until-true.ts';
import { withObserver } from './protocol/observation.ts';
import { withoutPassword } from './recovery/resource-url.ts';
import { settledWithinMs, startServer, untilDown } from './drivers/server-command.ts';
import { removeMarker } from './live/run-marker.ts';
import { runContainerCommand, type ContainerCommand } from './recovery/container-command.ts';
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
} from './recovery/undo-journal.ts';
import type { ChaosSystems } from './protocol/systems.ts';

export interface HealResult {
  readonly runId: string;
  /** Descriptions of the undone actions. */
  readonly undone: readonly string[];
  /** What could not be undone, with the reason. */
  readonly left: readonly string[];
}

/**
 * Undoes the pending actions of every run that has exited. A suspended run (SIGSTOP, Ctrl-Z) is
 * killed first, so that it cannot resume after the rollback. Active runs are skipped.
 */
export async function heal(
  systems: ChaosSystems,
  env: Environment,
  secrets: HealSecrets,
): Promise<readonly HealResult[]> {
  const results: HealResult[] = [];
  for (const journal of listJournals(env)) {
    const owner = await journalProcessState(journal);
    if (owner === 'runs') continue;
    const ended = owner === 'stopped' ? [await endStopped(journal)] : [];
    // Reread the journal to include the run's final entries.
    const { undone, left } = await healJournal(
      systems,
      readJournal(journal.file) ?? journal,
      secrets,
    );
    results.push({ runId: journal.runId, undone: [...ended, ...undone], left });
  }
  return [...results, ...unknownJournals(env).map(notRead)];
}

function notRead(file: string): HealResult {
  const what = `the entries of ${file}: the file is damaged, or is from another version of fencepost`;
  return { runId: basename(file, '.jsonl'), undone: [], left: [what] };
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

/** Undoes one journal. Idempotent. Failed entries stay in the journal. */
export async function healJournal(
  systems: ChaosSystems,
  journal: JournalState,
  secrets: HealSecrets,
): Promise<HealResult> {
  const undone: string[] = [];
  const left: string[] = [];
  let deadline = performance.now();
  for (const { id, what, undo } of journal.pending) {
    try {
      await applyUntil(systems, deadline, undo, secrets);
      markDone(journal.file, id);
      undone.push(what);
    } catch (error) {
      left.push(`${what}: ${errorMessage(error)}`);
    }
    // A restarted server needs time to become ready, for example to elect a leader.
    if (undo.type === 'start-server') deadline = performance.now() + readyWithinMs;
  }
  if (left.length === 0) rmSync(journal.file, { force: true });
  return { runId: journal.runId, undone, left };
}

/** @throws {UndoFailed} `dirty-journal` if an earlier run left actions to undo */
export async function requireCleanJournals(env: Environment): Promise<void> {
  requireKnownJournals(env);
  for (const journal of listJournals(env)) {
    const owner = await journalProcessState(journal);
    if (owner === 'runs') continue;
    if (owner === 'stopped') throw stoppedRun(journal);
    if (journal.pending.length === 0) {
      rmSync(journal.file, { force: true });
      continue;
    }
    throw new UndoFailed(
      `run ${journal.runId} was interrupted and left ${journal.pending.length} changes to undo`,
      { code: 'dirty-journal', hint: 'undo them first: fencepost heal', definite: true },
    );
  }
}

/**
 * An unreadable journal may list faults that are still active.
 * @throws {UndoFailed} `dirty-journal`
 */
function requireKnownJournals(env: Environment): void {
  const [file] = unknownJournals(env);
  if (file === undefined) return;
  throw new UndoFailed(`the undo journal of an earlier run, ${file}, cannot be read`, {
    code: 'dirty-journal',
    hint: 'run heal with the version of fencepost that wrote it; if it is damaged, look for stopped workers and\nkeys that begin with fencepost-run, and remove the file',
    definite: true,
  });
}

function stoppedRun({ runId, owner: { pid } }: JournalState): UndoFailed {
  return new UndoFailed(`run ${runId} (pid ${pid}) is suspended and cannot undo its faults`, {
    code: 'dirty-journal',
    hint: `resume it (fg, or kill -CONT ${pid}), or terminate and undo it: fencepost heal`,
    definite: true,
  });
}

const readyWithinMs = 60_000;

/** Retries after a TargetError until the deadline. */
async function applyUntil(
  systems: ChaosSystems,
  deadline: number,
  undo: Undo,
  secrets: HealSecrets,
): Promise<void> {
  if (undo.type === 'ends-with-run') return;
  for (;;) {
    try {
      if (isServerChange(undo)) await revertServer(systems, undo, secrets.password);
      else await apply(systems, undo, secrets);
      return;
    } catch (error) {
      if (!(error instanceof TargetError) || performance.now() > deadline) throw error;
      await delay(pollIntervalMs);
    }
  }
}

async function apply(
  systems: ChaosSystems,
  undo: Exclude<Undo, ServerChange | { type: 'ends-with-run' }>,
  secrets: HealSecrets,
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
      return removeKeys(systems, undo, secrets.password);
    case 'release-marker':
      return removeMarker(
        systems,
        fullTarget(systems, undo.target, secrets.password),
        stringToText(undo.owner),
      );
    case 'drop-schema':
      return dropSchema(systems, fullUrl(undo.url, secrets.resourceUrl), undo.run);
    case 'start-server': {
      const { command, folder, name, host, port } = undo;
      return startServer(command, { name, endpoint: { host, port } }, folder);
    }
    case 'await-command':
      return awaitCommand(undo);
    case 'not-known':
      throw unknownUndo();
  }
}

function dropSchema(systems: ChaosSystems, url: string, run: string): Promise<void> {
  const { dropRunSchema } = systems.supportOf('sql');
  if (dropRunSchema === undefined) throw unknownUndo();
  return dropRunSchema(url, run);
}

async function stopContainer(stop: ContainerCommand): Promise<void> {
  const failure = await runContainerCommand(stop);
  if (failure === undefined) return;
  throw new UndoFailed(
    `app.container.stop failed (${failure}). If the container is gone, delete the run's journal in $XDG_STATE_HOME/fencepost/journals (by default under ~/.local/state)`,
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

function revertServer(
  systems: ChaosSystems,
  undo: ServerChange,
  password: Secret | undefined,
): Promise<void> {
  const target = fullTarget(systems, undo.target, password);
  const revert = systems.supportOf(target.kind).undoHandlers?.[undo.handler ?? undo.type];
  if (revert === undefined) throw unknownUndo();
  return revert(target, { host: undo.host, port: undo.port });
}

async function awaitCommand({ endsMs, down }: Undo & { type: 'await-command' }): Promise<void> {
  // Clamp the wait, because the wall clock may have changed.
  const leftMs = Math.max(0, Math.min(endsMs - Date.now(), settledWithinMs));
  await (down === undefined ? delay(leftMs) : untilDown(down, leftMs));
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

function fullTarget(systems: ChaosSystems, url: string, password: Secret | undefined): Target {
  const parsed = systems.parseTarget(url);
  return { ...parsed, password: parsed.password ?? password };
}

async function removeKeys(
  systems: ChaosSystems,
  undo: Extract<Undo, { type: 'remove-keys' }>,
  password: Secret | undefined,
): Promise<void> {
  const target = fullTarget(systems, undo.target, password);
  const protocol = await systems.openProtocol(undo.protocol, target.kind);
  try {
    const options = { target, requestTimeoutMs, clientName: 'fencepost-heal' };
    await withObserver(protocol, options, (observer) => observer.cleanUp(undo.prefix));
  } catch (error) {
    if (undo.throwaway && error instanceof TargetError) return;
    throw error;
  }
}
