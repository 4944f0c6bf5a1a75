/**
 * Recognizes fencepost's own files in a project, which are not code. A name proves nothing, and
 * neither does the start of a file: a project's configuration can have the same.
 */
import {
  appendFileSync,
  fstatSync,
  readFileSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { systemCode } from '../../base/domain/errors.ts';
import { cacheFolder } from '../lab/folders.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';

const maxListed = 2000;
/** They count in this process even if the cache cannot be written. */
const notedHere = new Set<string>();

/** Call it after writing a report, or after reading a checklist, profile, waivers or audit. */
export function noteOwnFile(file: string): void {
  note(unlessUnusable(() => statSync(file)));
}

/** Call it at exit, for the files to which the shell has redirected the output. */
export function noteOwnOutput(): void {
  for (const descriptor of [1, 2]) note(unlessUnusable(() => fstatSync(descriptor)));
}

/** A file stops being our own when another program changes it. */
export function readOwnFiles(): (stats: Stats) => boolean {
  const versions = new Set([...listedVersions(), ...notedHere]);
  return (stats) => versions.has(versionOf(stats));
}

function versionOf({ dev, ino, size, mtimeMs }: Stats): string {
  return `${dev} ${ino} ${size} ${mtimeMs}`;
}

/** If this list is lost, a report counts as code, and a test is repeated. */
function listFile(): string {
  return join(cacheFolder(process.env), 'own-files');
}

function listedVersions(): readonly string[] {
  return unlessUnusable(() => readFileSync(listFile(), 'utf8'))?.split('\n') ?? [];
}

function note(stats: Stats | undefined): void {
  if (stats?.isFile() !== true) return;
  const [version, listed] = [versionOf(stats), listedVersions()];
  notedHere.add(version);
  if (listed.includes(version)) return;
  unlessUnusable(() => {
    makeFolder(dirname(listFile()));
    if (listed.length > 2 * maxListed)
      writeFileSync(listFile(), listed.slice(-maxListed).join('\n'));
    appendFileSync(listFile(), `${version}\n`, { mode: 0o600 });
  });
}

/** @returns undefined after an error of the file system */
export function unlessUnusable<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch (error) {
    if (systemCode(error, '') === '') throw error;
    return undefined;
  }
}
