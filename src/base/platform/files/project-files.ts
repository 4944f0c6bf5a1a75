/** Lists the files of the user's project, without its Python environments. */
import { readdirSync, type Dirent } from 'node:fs';
import { join } from 'node:path';
import { systemCode } from '../../domain/errors.ts';

const maxEntries = 20_000;

/** Breadth first, so that the limit cuts off the deepest files. The paths are relative to `folder`. */
export function listProjectFiles(folder: string, skippedFolder: RegExp): readonly string[] {
  const [folders, paths] = [[''], [] as string[]];
  for (const parent of folders) {
    const entries = entriesIn(join(folder, parent));
    if (entries.some(({ name }) => name === 'pyvenv.cfg') && parent !== '') continue;
    for (const entry of entries) {
      if (!entry.isDirectory()) paths.push(join(parent, entry.name));
      else if (!skippedFolder.test(entry.name)) folders.push(join(parent, entry.name));
    }
    if (folders.length + paths.length > maxEntries) return paths;
  }
  return paths;
}

/** Empty if the folder is unreadable, as the volume of a container may be. */
export function entriesIn(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    // The program cannot read it either.
    if (systemCode(error, '') === '') throw error;
    return [];
  }
}
