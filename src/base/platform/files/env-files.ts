/** Reads the `.env` files that dotenv libraries load by default. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { systemCode } from '../../domain/errors.ts';
import type { Environment } from '../../domain/env.ts';
import { readTextSync, writtenByHand } from './bounded-text.ts';
import { parseAsDotenv } from './env-syntax.ts';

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
    return statSync(file).isFile() ? readTextSync(file, writtenByHand, String) : '';
  } catch (error) {
    // It is too large, or the program cannot read it either.
    if (systemCode(error, '') === '') throw error;
    return '';
  }
}
