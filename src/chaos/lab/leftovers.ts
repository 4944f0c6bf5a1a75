/**
 * Removes lab folders that have no known record: the starter was killed before writing it, or its
 * state folder is different or deleted. A note in each folder identifies the starter. A folder
 * without that note is not ours, whatever its name.
 */
import { existsSync, lstatSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import { labFolderParents, labFolderPrefix, removeLabFolder } from './folders.ts';
import type { Environment } from '../../base/domain/env.ts';
import { isRunning, killLabProcesses } from './kill.ts';
import {
  adoptedProcesses,
  identityShape,
  listRecords,
  readRecord,
  removeLab,
  abandonedRecords,
  recordFile,
} from './records.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import { UndoFailed } from '../../base/domain/errors.ts';
import { userId } from '../../base/platform/user.ts';

const noteShape = z.object({
  starter: identityShape,
  record: z.string(),
  pids: z.string(),
  /** Its name, which a copy does not have. Versions up to 0.9.0 omit it. */
  folder: z.string().optional(),
});

type Note = z.infer<typeof noteShape>;

/** What `mkdtemp` appends to the prefix. */
const randomSuffix = /^[A-Za-z\d]{6}$/;

/** Records the starter. Call immediately after creating the folder. */
export function noteStarter(folder: string, starter: ProcessIdentity, record: string): void {
  const note = { starter, record, pids: pidNamespace(), folder: basename(folder) } satisfies Note;
  writeFileSync(noteFile(folder), JSON.stringify(note), { mode: 0o600 });
}

/**
 * Removes every lab, recorded or not, whose run or starter was killed.
 * It goes on if the engine of a Compose copy is down.
 * @returns one line per lab
 */
export async function tidyLabs(
  env: Environment,
): Promise<{ lines: string[]; isComplete: boolean }> {
  const result = { lines: [] as string[], isComplete: true };
  const attempt = async (what: string, removal: Promise<unknown>): Promise<void> => {
    try {
      if ((await removal) !== false)
        result.lines.push(`removed ${what}, left over from an earlier run`);
    } catch (error) {
      if (!(error instanceof UndoFailed)) throw error;
      result.lines.push(`${error.message}; ${error.hint ?? ''}`);
      result.isComplete = false;
    }
  };
  for (const record of await abandonedRecords(env))
    await attempt(`lab ${record.id}`, removeLab(recordFile(env, record.id), record));
  const recorded = new Set(listRecords(env).map(({ folder }) => folder));
  for (const folder of ownLabFolders())
    if (!recorded.has(folder)) await attempt(folder, removeIfLeft(folder));
  return result;
}

/**
 * Removes the folder of a killed starter and kills the processes that write to it. Skips a lab
 * with a running starter, owner or (for another state folder) server.
 */
async function removeIfLeft(folder: string): Promise<boolean> {
  const note = readNote(folder);
  if (note === undefined || !isAbout(folder, note) || (await isKept(folder, note))) return false;
  const record = readRecord(note.record);
  if (record?.folder === folder) await removeLab(note.record, record);
  else {
    await killLabProcesses(adoptedProcesses(folder), folder);
    removeLabFolder(folder);
  }
  return true;
}

/** A copy of a lab's folder, kept for its logs, has the note too. */
function isAbout(folder: string, note: Note): boolean {
  const name = basename(folder);
  return note.folder === undefined
    ? randomSuffix.test(name.slice(labFolderPrefix.length))
    : note.folder === name;
}

async function isKept(folder: string, note: Note): Promise<boolean> {
  // Pids from another container are meaningless here.
  if (note.pids !== pidNamespace() || (await isRunning(note.starter))) return true;
  const record = readRecord(note.record);
  // Leave records written by another version for that version to remove.
  if (record?.folder !== folder) return record === undefined && existsSync(note.record);
  // Its containers outlive every process, so only its own state folder ends a copy.
  if (record.compose !== undefined) return true;
  const keepers = record.owner === undefined ? record.servers : [record.owner];
  for (const each of keepers) if (await isRunning(each)) return true;
  return false;
}

function ownLabFolders(): readonly string[] {
  return labFolderParents().flatMap((parent) =>
    entriesIn(parent)
      .filter(({ name }) => name.startsWith(labFolderPrefix))
      .map(({ name }) => join(parent, name))
      .filter(isOwnFolder),
  );
}

function isOwnFolder(path: string): boolean {
  try {
    const stat = lstatSync(path);
    return stat.isDirectory() && stat.uid === userId();
  } catch {
    // Removed concurrently.
    return false;
  }
}

/** Undefined if the note is not written yet, or was truncated by the kill. */
function readNote(folder: string): Note | undefined {
  return noteShape.safeParse(parseJson(readIfPresent(noteFile(folder)) ?? '')).data;
}

function noteFile(folder: string): string {
  return join(folder, 'starter.json');
}

/** Identifies the PID namespace. Returns a constant except on Linux. */
function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    // Not Linux.
    return 'only';
  }
}
