/** Reads the `.env` files that dotenv libraries load by default. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { systemCode, UsageError } from '../../domain/errors.ts';
import type { Environment } from '../../domain/env.ts';
import { readTextSync, writtenByHand } from './bounded-text.ts';
import { dotenvReadings, literalReadings, parseEnvFile } from './env-syntax.ts';
import { entriesIn } from './project-files.ts';

export interface EnvFile {
  /** Relative to the folder. */
  readonly path: string;
  readonly variables: Environment;
}

const usualNames = ['', '.development', '.dev', '.test'].flatMap((mode) => [
  `.env${mode}`,
  `.env${mode}.local`,
]);

/** An env file can hold certificates. */
const maxEnvBytes = 16 * 2 ** 20;
const maxSearchDepth = 2;
const skippedFolder = /^(?:\..*|node_modules|vendor|fencepost-runs)$/;

/**
 * Reads the files in `folder`, and in its parents within the same Git repository.
 * @param named further paths, relative to `folder`
 * @param env resolves `${NAME}` in values
 * @returns each file once for each way to read it
 */
export function readEnvFiles(
  folder: string,
  named: readonly string[],
  env: Environment,
  readingsOf: (text: string, env: Environment) => readonly Environment[] = dotenvReadings,
): readonly EnvFile[] {
  const usual = projectFolders(folder).flatMap((one) => usualNames.map((name) => join(one, name)));
  return [...new Set([...usual, ...named.map((path) => resolve(folder, path))])].flatMap((file) => {
    return readingsOf(envTextOf(file), env)
      .filter((variables) => Object.keys(variables).length > 0)
      .map((variables) => ({ path: relative(folder, file), variables }));
  });
}

/** The variables of every env file that a program in `folder` may load, as any library reads them. */
export function possibleVariables(
  folder: string,
  named: readonly string[],
  env: Environment,
): readonly Environment[] {
  const found = projectFolders(folder).flatMap((one) =>
    envFilesIn(one, one === folder ? maxSearchDepth : 0),
  );
  return readEnvFiles(folder, [...named, ...found], env, (text) => [
    ...literalReadings(text),
    ...dotenvReadings(text, env),
    parseEnvFile(text, env),
  ]).map(({ variables }) => variables);
}

function envFilesIn(folder: string, depth: number): readonly string[] {
  return entriesIn(folder).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return /^\.env|\.env$/.test(entry.name) ? [path] : [];
    return depth === 0 || skippedFolder.test(entry.name) ? [] : envFilesIn(path, depth - 1);
  });
}

function projectFolders(folder: string): readonly string[] {
  const folders = [];
  for (let one = folder; one !== dirname(one); one = dirname(one)) {
    folders.push(one);
    if (existsSync(join(one, '.git'))) return folders;
  }
  return [folder];
}

/** @throws {UsageError} `env-file-too-large`, because its secrets could not be hidden */
function envTextOf(file: string): string {
  const text = textOf(file, maxEnvBytes);
  if (text !== '' || !existsSync(file) || statSync(file).size <= maxEnvBytes) return text;
  throw new UsageError(`cannot read "${file}": it is larger than ${maxEnvBytes / 2 ** 20} MiB`, {
    code: 'env-file-too-large',
    hint: 'fencepost reads each env file to hide its secrets. Shorten this one, or give it another name.',
  });
}

/** `.env` can also be a Python environment, or the pipe of a password manager. */
export function textOf(file: string, maxBytes = writtenByHand): string {
  try {
    return statSync(file).isFile() ? readTextSync(file, maxBytes, String) : '';
  } catch (error) {
    // It is too large, or the program cannot read it either.
    if (systemCode(error, '') === '') throw error;
    return '';
  }
}
