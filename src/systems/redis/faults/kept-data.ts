/**
 * A copy of a lab server's data directory. `keep-data` creates it, `restart-older` restores it, and
 * it is deleted with the lab.
 */
import { cpSync, existsSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';

function keptFolder(data: string): string {
  return join(dirname(data), 'kept-data');
}

export function isDataKept(data: string): boolean {
  return existsSync(keptFolder(data));
}

/**
 * Copies the data of a running server, which appends whole commands.
 * @returns bytes saved
 */
export function keepData(data: string): number {
  rmSync(keptFolder(data), { recursive: true, force: true });
  cpSync(data, keptFolder(data), { recursive: true });
  return sizeBytes(keptFolder(data));
}

/**
 * Replaces a stopped server's data with the copy, like a snapshot restore.
 * @returns bytes lost
 */
export function putBack(data: string): number {
  const lost = sizeBytes(data) - sizeBytes(keptFolder(data));
  rmSync(data, { recursive: true });
  cpSync(keptFolder(data), data, { recursive: true });
  return lost;
}

/**
 * Truncates append-only files to their saved size, like a power failure.
 * @returns bytes lost
 */
export function cutTail(data: string): number {
  let lost = 0;
  for (const name of filesIn(keptFolder(data))) {
    const file = join(data, name);
    const bytes = statSync(join(keptFolder(data), name)).size;
    if (!name.endsWith('.aof') || !existsSync(file)) continue;
    lost += statSync(file).size - bytes;
    truncateSync(file, bytes);
  }
  return lost;
}

function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).slice(folder.length + 1));
}

function sizeBytes(folder: string): number {
  return filesIn(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
}
