/** Finds the files that an entry of `setup` stands for, and the up part of each. */
import { statSync } from 'node:fs';
import { basename, isAbsolute, join, resolve } from 'node:path';
import { globSync, isDynamicPattern } from 'tinyglobby';

/** Of golang-migrate, sqlx, Diesel, yoyo, Postgrator and Flyway. */
const downFile = /(?:^|\.)(?:down|rollback|undo)\.(?:.*\.)?sql$|^U\d[\d._]*__/;
/** Of goose, sql-migrate, dbmate, node-pg-migrate, Play, MyBatis and tern. */
const downMark =
  /^\s*--+\s*(?:(?:\+goose\s+|\+migrate\s+|migrate:)down\b|(?:down migration|!downs|\/\/\s*@undo)\s*$|create above \/ drop below)/i;
const upMark = /^\s*--+\s*(?:(?:\+goose\s+|\+migrate\s+|migrate:)up\b|(?:up migration|!ups)\s*$)/i;

/** @param path a file, folder or glob. Like the results, it is absolute or relative to `folder`. */
export function setupFiles(path: string, folder: string): readonly string[] {
  const found = statSync(resolve(folder, path), { throwIfNoEntry: false });
  if (found === undefined ? !isDynamicPattern(path) : !found.isDirectory()) return [path];
  const files =
    found === undefined
      ? globSync(path, { cwd: folder, absolute: isAbsolute(path) })
      : globSync('**/*.sql', { cwd: resolve(folder, path) }).map((name) => join(path, name));
  const hasUpTwin = (file: string): boolean =>
    /[-_]down\.sql$/.test(file) && files.includes(file.replace(/down\.sql$/, 'up.sql'));
  return files
    .filter((file) => !downFile.test(basename(file)) && !hasUpTwin(file))
    .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
}

/** Numbers compare by value. Flyway ignores folders, runs V1 before V1.1, and runs its repeatable files last. */
function sortKey(file: string): string {
  const name = basename(file);
  if (name.startsWith('R__')) return `~${name}`;
  const version = /^V(\d[\d._]*?)__/.exec(name)?.[1]?.replaceAll('_', '.');
  return (version ?? file).replaceAll(/\d+/g, (digits) => digits.padStart(20, '0'));
}

/** Empties the lines of the down part, so that errors keep their line numbers. */
export function upPart(script: string): string {
  let isDown = false;
  return script
    .split('\n')
    .map((line) => {
      isDown = isDown ? !upMark.test(line) : downMark.test(line);
      return isDown ? '' : line;
    })
    .join('\n');
}
