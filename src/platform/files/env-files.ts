/** Reads the `.env` files that dotenv libraries load by default. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { systemCode } from '../../domain/errors.ts';
import { writtenByHand } from './bounded-text.ts';

type Variables = Readonly<Record<string, string | undefined>>;

export interface EnvFile {
  /** Relative to the folder. */
  readonly path: string;
  readonly variables: Variables;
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
  env: Variables,
): readonly EnvFile[] {
  const usual = projectFolders(folder).flatMap((one) => usualNames.map((name) => join(one, name)));
  return [...new Set([...usual, ...named.map((path) => resolve(folder, path))])].flatMap((file) => {
    const own = parseEnv(textOf(file)) as Variables;
    const entries = Object.entries(own).map(([name, value = '']): [string, string] => [
      name,
      value.replaceAll(
        /\$\{(\w+)(?::?-([^}]*))?\}/g,
        (_, other: string, fallback?: string) => env[other] ?? own[other] ?? fallback ?? '',
      ),
    ]);
    return entries.length === 0
      ? []
      : [{ path: relative(folder, file), variables: Object.fromEntries(entries) }];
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
function textOf(file: string): string {
  try {
    const stats = statSync(file);
    if (!stats.isFile() || stats.size > writtenByHand) return '';
    return readFileSync(file, 'utf8').replace(/^\uFEFF/, '');
  } catch (error) {
    // The program cannot read it either.
    if (systemCode(error, '') === '') throw error;
    return '';
  }
}
