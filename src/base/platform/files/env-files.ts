/** Reads the `.env` files that dotenv libraries load by default. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { parse } from 'dotenv';
import { systemCode } from '../../domain/errors.ts';
import type { Environment } from '../../domain/env.ts';
import { readTextSync, writtenByHand } from './bounded-text.ts';
import { interpolate } from './interpolation.ts';

export interface EnvFile {
  /** Relative to the folder. */
  readonly path: string;
  readonly variables: Environment;
}

const usualNames = ['', '.development', '.dev', '.test'].flatMap((mode) => [
  `.env${mode}`,
  `.env${mode}.local`,
]);

/**
 * Reads the files in `folder`, and in its parents within the same Git repository.
 * @param named further paths, relative to `folder`
 * @param env resolves `${NAME}` in values
 */
export function readEnvFiles(
  folder: string,
  named: readonly string[],
  env: Environment,
  parseFile: (text: string, env: Environment) => Environment = parseAsDotenv,
): readonly EnvFile[] {
  const usual = projectFolders(folder).flatMap((one) => usualNames.map((name) => join(one, name)));
  return [...new Set([...usual, ...named.map((path) => resolve(folder, path))])].flatMap((file) => {
    const variables = parseFile(textOf(file), env);
    return Object.keys(variables).length === 0 ? [] : [{ path: relative(folder, file), variables }];
  });
}

/** What a program may read itself: dotenv libraries also expand single quotes and later variables. */
function parseAsDotenv(text: string, env: Environment): Environment {
  const own = Object.entries(parse(text));
  const known = new Map([...own, ...Object.entries(env)]);
  return Object.fromEntries(
    own.map(([name, value]) => [name, interpolate(value, (other) => known.get(other))]),
  );
}

function projectFolders(folder: string): readonly string[] {
  const folders = [];
  for (let one = folder; one !== dirname(one); one = dirname(one)) {
    folders.push(one);
    if (existsSync(join(one, '.git'))) return folders;
  }
  return [folder];
}

/** `.env` can also be a Python environment, or the pipe of a password manager. */
export function textOf(file: string): string {
  try {
    const stats = statSync(file);
    if (!stats.isFile() || stats.size > writtenByHand) return '';
    const bytes = readFileSync(file);
    return bytes.includes(0) ? readTextSync(file, writtenByHand) : new TextDecoder().decode(bytes);
  } catch (error) {
    // The program cannot read it either.
    if (systemCode(error, '') === '') throw error;
    return '';
  }
}
