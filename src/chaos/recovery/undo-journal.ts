/**
 * The undo journal records each change to processes, keys and databases before it is made, with its
 * undo action. `heal` and the next run read the copy in the user's state folder. That copy is
 * removed when nothing is left to undo.
 */
import {
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  writeSync,
  constants,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import { stateFolder } from '../lab/folders.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import {
  openProcessReader,
  type ProcessIdentity,
} from '../../base/platform/processes/process-evidence.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { containerCommandShape } from './container-command.ts';
import type { Environment } from '../../base/domain/env.ts';
import { systemCode } from '../../base/domain/errors.ts';

const identity = z.object({ pid: z.int().positive(), startTime: z.string() });

const undoShape = z.discriminatedUnion('type', [
  /** A worker's group: killed, never resumed, because a resumed orphan would write. */
  z.object({ type: z.literal('kill-group'), group: identity }),
  /** Every process whose environment has this tag: the user's program and its descendants. */
  z.object({ type: z.literal('kill-tagged'), tag: z.string().min(1) }),
  /** The temporary folder of a program. The processes with this tag are killed first. */
  z.object({
    type: z.literal('remove-folder'),
    path: z.string().regex(/^\/(?:.*\/)?fencepost-files-[\da-f]{16}$/),
    tag: z.string().min(1),
  }),
  /** The user's program in a container. Like a worker, it is never resumed. */
  z.object({ type: z.literal('stop-container'), stop: containerCommandShape }),
  /** The resource process exits with its run. It is killed if it is suspended or stuck. */
  z.object({ type: z.literal('end-resource'), group: identity }),
  z.object({
    type: z.literal('remove-keys'),
    protocol: z.string(),
    /** The URL without its password. */
    target: z.string(),
    prefix: z.string(),
    /** The server stops with the run, so an unreachable server needs no cleanup. */
    throwaway: z.boolean(),
  }),
  /** The run marker, removed only if it has this owner. `target` has no password. */
  z.object({ type: z.literal('release-marker'), target: z.string(), owner: z.string() }),
  /** `url` has no password. `run` determines the schema name. */
  z.object({ type: z.literal('drop-schema'), url: z.string(), run: z.string() }),
  /** Brings back a live server that the user's command killed, froze, isolated or otherwise disturbed. */
  z.object({
    type: z.literal(['start-server', 'thaw-server', 'rejoin-server', 'end-fault']),
    /** For `end-fault`: the name of the custom fault, and its `proof` command. */
    fault: z.string().optional(),
    proof: z.string().optional(),
    /** For `start-server`: before it was killed, the server logged each write to disk. */
    isDurable: z.boolean().optional(),
    name: z.string(),
    command: z.string(),
    /** The command's working directory. */
    folder: z.string(),
    host: z.string(),
    port: z.int(),
  }),
  /** A fault may have begun on this cluster. `target` has every entry point, and no password. */
  z.object({
    type: z.literal('restore-cluster'),
    target: z.string(),
    servers: z.array(
      z.object({
        name: z.string(),
        host: z.string(),
        port: z.int(),
        promote: z.string().optional(),
      }),
    ),
    /** The working directory of the `promote` commands. */
    folder: z.string(),
    isDestructive: z.boolean(),
  }),
  /** Every server had these keys before the fault. */
  z.object({ type: z.literal('check-witness'), keys: z.array(z.string()) }),
  /** Waits for a user command that may still be running, before its effect is undone. */
  z.object({
    type: z.literal('await-command'),
    /** The wall clock time by which the command has finished. */
    endsMs: z.number(),
    /** The command is complete once its effect on this server is seen. */
    down: z.object({ host: z.string(), port: z.int() }).optional(),
  }),
  /** A change to one server, reverted by an undo handler of its system. `target` has no password. */
  z.object({
    type: z.literal(['server-change', 'unpause-writes']),
    /** Defaults to `type`. */
    handler: z.string().optional(),
    details: z.array(z.string()).optional(),
    target: z.string(),
    host: z.string(),
    port: z.int(),
  }),
  /** A change to the run's proxies or lab servers, which stop with the run. */
  z.object({ type: z.literal('ends-with-run') }),
  /** An entry written by another version of fencepost. */
  z.object({ type: z.literal('not-known') }),
]);
export type Undo = z.infer<typeof undoShape>;

const originShape = z.object({
  /** The URL without its password. */
  target: z.string(),
  context: z.string().optional(),
  /** The absolute path of the file with that context. */
  config: z.string().optional(),
  recoveryMs: z.number().optional(),
});

/** The live target of a run. */
export type LiveOrigin = z.infer<typeof originShape>;

const lineShape = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('run'),
    schemaVersion: z.literal(1),
    runId: z.string(),
    owner: identity,
    startedAt: z.string(),
    live: originShape.optional(),
  }),
  z.object({
    kind: z.literal('will'),
    id: z.int(),
    what: z.string(),
    // Keep an unrecognized entry pending instead of dropping it.
    undo: undoShape.catch({ type: 'not-known' }),
  }),
  z.object({ kind: z.literal('done'), id: z.int() }),
]);
type Line = z.infer<typeof lineShape>;

/** One action that has not been undone. */
export interface PendingUndo {
  readonly id: number;
  readonly what: string;
  readonly undo: Undo;
}

export interface JournalState {
  readonly file: string;
  readonly runId: string;
  readonly owner: ProcessIdentity;
  /** Undefined for a run in the lab. */
  readonly live: LiveOrigin | undefined;
  /** Latest action first: the order of undoing. */
  readonly pending: readonly PendingUndo[];
}

export class UndoJournal {
  /** The copy that `heal` reads. */
  readonly file: string;
  readonly #copy: string;
  readonly #pending = new Set<number>();
  readonly #durable = new Set<number>();
  #next = 0;

  /** @param file in the state folder @param copy in the folder of the run */
  private constructor(file: string, copy: string) {
    this.file = file;
    this.#copy = copy;
  }

  /** Creates the journal of a run that this process owns. */
  static async open(
    env: Environment,
    runId: string,
    folder: string,
    live?: LiveOrigin,
  ): Promise<UndoJournal> {
    const facts = await openProcessReader().read(process.pid);
    const owner = { pid: process.pid, startTime: facts?.startTime ?? '' };
    const journal = new UndoJournal(journalFile(env, runId), join(folder, 'undo.jsonl'));
    const startedAt = new Date().toISOString();
    journal.#write({ kind: 'run', schemaVersion: 1, runId, owner, startedAt, live });
    return journal;
  }

  /** Records an action before it is taken. Await `flush` too, if its effect can outlast a reboot. */
  will(what: string, undo: Undo): number {
    const id = this.#next;
    this.#next += 1;
    if (survivesReboot(undo)) this.#durable.add(id);
    this.#write({ kind: 'will', id, what, undo });
    // These actions never need cleanup, even if the fault is interrupted.
    if (undo.type !== 'ends-with-run') this.#pending.add(id);
    return id;
  }

  /**
   * Waits until the entry and all earlier ones are on disk, if it must survive a reboot. A busy
   * disk can take seconds, and the proxies in this process must keep forwarding meanwhile.
   */
  async flush(id: number): Promise<void> {
    if (!this.#durable.has(id)) return;
    const handle = await open(this.file, 'r+');
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }

  /** Marks an action as undone. If a power failure loses the mark, `heal` repeats the undo. */
  done(id: number): void {
    this.#write({ kind: 'done', id });
    this.#pending.delete(id);
  }

  /** Removes the copy in the state folder if nothing is left. @returns whether it was clean */
  close(): boolean {
    if (this.#pending.size > 0) return false;
    rmSync(this.file, { force: true });
    return true;
  }

  #write(line: Line): void {
    appendLine(this.file, line);
    appendLine(this.#copy, withoutCommand(line));
  }
}

/** Only these entries need fsync. A plain write already survives the death of this process. */
function survivesReboot(undo: Undo): boolean {
  if (undo.type === 'remove-keys') return !undo.throwaway;
  return !['kill-group', 'kill-tagged', 'end-resource', 'ends-with-run'].includes(undo.type);
}

/** Run folders get shared, and user commands may contain secrets. */
function withoutCommand(line: Line): Line {
  if (line.kind !== 'will') return line;
  if (line.undo.type === 'stop-container')
    return { ...line, undo: { ...line.undo, stop: { ...line.undo.stop, argv: [], env: {} } } };
  if (line.undo.type === 'restore-cluster') {
    const servers = line.undo.servers.map((server) => ({ ...server, promote: undefined }));
    return { ...line, undo: { ...line.undo, servers } };
  }
  if (!('command' in line.undo)) return line;
  return { ...line, undo: { ...line.undo, command: '', proof: undefined } };
}

function appendLine(file: string, line: Line, flags: string | number = 'a+'): void {
  makeFolder(dirname(file), 0o700);
  const descriptor = openSync(file, flags, 0o600);
  try {
    writeSync(descriptor, `${startOfLine(descriptor)}${JSON.stringify(line)}\n`);
  } finally {
    closeSync(descriptor);
  }
}

/** Returns a newline if a crash truncated the last line, so that the next entry stays separate. */
function startOfLine(descriptor: number): string {
  const { size } = fstatSync(descriptor);
  if (size === 0) return '';
  const last = Buffer.alloc(1);
  readSync(descriptor, last, 0, 1, size - 1);
  return last.toString() === '\n' ? '' : '\n';
}

/** Marks an action as undone from outside the run that did it. */
export function markDone(file: string, id: number): void {
  try {
    appendLine(file, { kind: 'done', id }, constants.O_RDWR | constants.O_APPEND);
  } catch (error) {
    // The watchdog and `heal` can work at the same time, and the first to finish removes the file.
    if (systemCode(error, '') !== 'ENOENT') throw error;
  }
}

/** Removes the journal of a finished run, unless it still has something to undo. */
export function removeIfDone(file: string): void {
  if (readJournal(file)?.pending.length === 0) rmSync(file, { force: true });
}

function journalsFolder(env: Environment): string {
  return join(stateFolder(env), 'journals');
}

function journalFile(env: Environment, runId: string): string {
  return join(journalsFolder(env), `${runId}.jsonl`);
}

/** Returns the current user's readable journals. */
export function listJournals(env: Environment): readonly JournalState[] {
  return journalFiles(env).flatMap((file) => readJournal(file) ?? []);
}

/** Returns the journal files that are damaged or from another version. */
export function unknownJournals(env: Environment): readonly string[] {
  // A file without a complete line records no action.
  return journalFiles(env).filter(
    (file) => readJournal(file) === undefined && readIfPresent(file)?.includes('\n') === true,
  );
}

function journalFiles(env: Environment): readonly string[] {
  const folder = journalsFolder(env);
  try {
    const names = readdirSync(folder).filter((name) => name.endsWith('.jsonl'));
    return names.map((name) => join(folder, name));
  } catch {
    // No folder yet: no run was ever interrupted.
    return [];
  }
}

/** Returns undefined if the file or its header is missing. Ignores a truncated last line. */
export function readJournal(file: string): JournalState | undefined {
  const text = readIfPresent(file);
  if (text === undefined) return undefined;
  const pending = new Map<number, PendingUndo>();
  let head: Extract<Line, { kind: 'run' }> | undefined;
  const lines = linesIn(text);
  for (const line of lines) {
    if (line.kind === 'run') head = line;
    else if (line.kind === 'will') pending.set(line.id, line);
    else pending.delete(line.id);
  }
  if (head === undefined) return undefined;
  const { runId, owner } = head;
  const entries = [...pending.values()]
    .filter(({ undo }) => undo.type !== 'ends-with-run')
    .reverse();
  return { file, runId, owner, live: head.live ?? originIn(lines), pending: entries };
}

/** A line that a crash truncated records no action. */
function linesIn(text: string): readonly Line[] {
  return text.split('\n').flatMap((json) => lineShape.safeParse(parseJson(json)).data ?? []);
}

/** The entries that the text of a journal marks as undone. */
export function doneIdsIn(text: string): readonly number[] {
  return linesIn(text).flatMap((line) => (line.kind === 'done' ? line.id : []));
}

/** Earlier versions named the target and the context only in their entries. */
function originIn(lines: readonly Line[]): LiveOrigin | undefined {
  const entries = lines.filter((line) => line.kind === 'will');
  const [target] = entries.flatMap(({ undo }) =>
    undo.type === 'release-marker' || (undo.type === 'remove-keys' && !undo.throwaway)
      ? undo.target
      : [],
  );
  const [context] = entries.flatMap(({ what }) => / of context (\S+)$/.exec(what)?.[1] ?? []);
  return target === undefined ? undefined : { target, context };
}

/** Returns the state of the journal's process. A stopped run cannot end its faults on time. */
export async function journalProcessState({
  owner,
}: JournalState): Promise<'runs' | 'stopped' | 'gone'> {
  const facts = await openProcessReader().read(owner.pid);
  if (facts?.startTime !== owner.startTime || facts.state === 'Z') return 'gone';
  return facts.state === 'T' ? 'stopped' : 'runs';
}
