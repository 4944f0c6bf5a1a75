/** Runs a server that refuses to run as root (PostgreSQL) as the user `nobody`. */
import {
  chmodSync,
  copyFileSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  symlinkSync,
} from 'node:fs';
import { basename, join, relative } from 'node:path';
import { runProgram } from './install/run-program.ts';
import type { SystemUser } from './plan.ts';
import { libraryPath, type LabProgram } from './programs.ts';

let nobody: SystemUser | undefined;

/** Returns `nobody` if this process runs as root, and undefined otherwise. */
export async function unprivilegedAccount(): Promise<SystemUser | undefined> {
  if (process.getuid?.() !== 0) return undefined;
  return (nobody ??= await findNobody());
}

async function findNobody(): Promise<SystemUser> {
  const id = async (flag: string): Promise<number> =>
    Number(await runProgram('/usr/bin/id', [flag, 'nobody']));
  const [uid, gid] = await Promise.all([id('-u'), id('-g')]);
  return { uid, gid };
}

/**
 * Lets other users enter the lab folder and run `program`. They usually cannot read root's cache,
 * so an unpacked program is mirrored into the lab folder.
 */
export function shareProgram(program: LabProgram, labFolder: string): LabProgram {
  chmodSync(labFolder, 0o711);
  if (program.tree === undefined) return program;
  const tree = join(labFolder, 'programs');
  mirror(program.tree, tree);
  const file = join(tree, relative(program.tree, program.file));
  return { ...program, tree, file, env: libraryPath(tree) };
}

/** Returns a copy of `file` in the lab folder, which other users can read. */
export function shareFile(file: string, labFolder: string): string {
  const copy = join(labFolder, basename(file));
  chmodSync(labFolder, 0o711);
  copyFileSync(file, copy);
  chmodSync(copy, 0o755);
  return copy;
}

const unusedFolders: ReadonlySet<string> = new Set(['bitcode', 'doc', 'locale', 'man']);

function mirror(source: string, destination: string): void {
  mkdirSync(destination);
  // Unlike the mode given to mkdir, this does not depend on the umask.
  chmodSync(destination, 0o755);
  for (const entry of readdirSync(source, { withFileTypes: true })) {
    const [from, to] = [join(source, entry.name), join(destination, entry.name)];
    if (entry.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
    else if (entry.isFile()) linkOrCopy(from, to);
    else if (!unusedFolders.has(entry.name)) mirror(from, to);
  }
}

function linkOrCopy(from: string, to: string): void {
  try {
    linkSync(from, to);
  } catch {
    // Hard links cannot cross file systems.
    copyFileSync(from, to);
  }
}
