/** Finds the append-only files of one server, in the order in which it loads them. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../../base/domain/errors.ts';
import { FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { filesIn } from '../../../locks/server-log/server-log.ts';

export interface AppendOnlyFiles {
  readonly paths: readonly string[];
  /** False if the file with the data from before the last rewrite is missing. */
  readonly hasStart: boolean;
}

/** Since Redis 7, the log is a base file, the increments since then, and a manifest that lists both. */
const partName = /^(?<log>.+)\.(?<sequence>\d+)\.(?<kind>base|incr)\.(?:aof|rdb)$/;
const maxManifestBytes = 1024 * 1024;

/** @throws {UsageError} `several-server-logs`, `damaged-server-log` */
export function findAppendOnlyFiles(path: string): AppendOnlyFiles | undefined {
  if (statSync(path).isDirectory()) return inFolder(join(path, 'appendonlydir')) ?? inFolder(path);
  if (path.endsWith('.manifest')) return fromManifest(path);
  const manifest = join(dirname(path), `${partOf(path)?.['log']}.manifest`);
  if (existsSync(manifest) && listedIn(manifest).some((one) => basename(one) === basename(path)))
    return fromManifest(manifest);
  return path.endsWith('.aof') || startsLikeLog(path) ? fromPaths([path]) : undefined;
}

export function isBaseFile(path: string): boolean {
  return partOf(path)?.['kind'] === 'base';
}

export function hasSnapshot(file: FileCursor): boolean {
  return file.startsWith('REDIS') || file.startsWith('VALKEY');
}

function partOf(path: string): Readonly<Record<string, string>> | undefined {
  return partName.exec(basename(path))?.groups;
}

function startsLikeLog(path: string): boolean {
  const file = new FileCursor(path);
  try {
    return file.startsWith('*') || file.startsWith('#TS:') || hasSnapshot(file);
  } finally {
    file.close();
  }
}

function inFolder(folder: string): AppendOnlyFiles | undefined {
  // A rewrite in progress has temporary files.
  const files = filesIn(folder).filter((path) => !basename(path).startsWith('temp-'));
  const manifests = files.filter((path) => path.endsWith('.manifest'));
  const logs = manifests.length > 0 ? manifests : files.filter((path) => path.endsWith('.aof'));
  const [log, other] = logs;
  if (log === undefined) return undefined;
  if (other === undefined && manifests.length > 0) return fromManifest(log);
  const names = new Set(logs.map((path) => partOf(path)?.['log'] ?? path));
  if (names.size === 1) return partOf(log) === undefined ? fromPaths(logs) : withoutManifest(files);
  throw new UsageError(`"${folder}" contains several append-only logs`, {
    code: 'several-server-logs',
    hint: `pass one of them to --server-log: ${logs.slice(0, 5).join(', ')}`,
  });
}

function withoutManifest(files: readonly string[]): AppendOnlyFiles {
  const inOrder = files
    .filter((path) => partOf(path) !== undefined)
    .sort((a, b) => Number(partOf(a)?.['sequence']) - Number(partOf(b)?.['sequence']));
  const increments = inOrder.filter((path) => !isBaseFile(path));
  const bases = inOrder.filter(isBaseFile);
  // Only the manifest says which of several increments follow the base.
  return fromPaths(
    increments.length > 1 || bases.length > 1 ? increments : [...bases, ...increments],
  );
}

function fromPaths(paths: readonly string[]): AppendOnlyFiles {
  return { paths, hasStart: partOf(paths[0] ?? '')?.['kind'] !== 'incr' };
}

function fromManifest(manifest: string): AppendOnlyFiles {
  const paths = listedIn(manifest);
  const missing = paths.find(
    (path) => statSync(path, { throwIfNoEntry: false })?.isFile() !== true,
  );
  if (paths.length > 0 && missing === undefined) return { paths, hasStart: true };
  const problem = missing === undefined ? 'no file' : `"${basename(missing)}", which is missing`;
  throw new UsageError(`the manifest "${manifest}" lists ${problem}`, {
    code: 'damaged-server-log',
    hint: 'copy the whole folder again, or move the manifest away to read the remaining files',
  });
}

/** A line is `file NAME seq 1 type b`. The types are base, history and increment. */
function listedIn(manifest: string): readonly string[] {
  const text = statSync(manifest).size > maxManifestBytes ? '' : readFileSync(manifest, 'utf8');
  const ofType = (type: string): string[] =>
    text.split('\n').flatMap((line) => {
      const [, quoted, plain] = /^file (?:"([^\0]+)"|([^\s\0]+)) seq /.exec(line) ?? [];
      const name = quoted ?? plain;
      const isWanted = name !== undefined && line.includes(` type ${type}`);
      return isWanted ? [join(dirname(manifest), basename(name))] : [];
    });
  return [...ofType('b'), ...ofType('i')];
}
