/** The entry of `app.env_file` for a project, which must also work in a fresh checkout. */
import { git } from '../../chaos/store/project-digests.ts';
import type { EnvFileEntry } from '../file/read.ts';
import type { Project } from './project.ts';

/** @param fromFile makes a path of the project relative to the application file */
export function envFileEntry(
  { envFile, exampleEnvFile }: Project,
  folder: string,
  fromFile: (path: string) => string,
): EnvFileEntry | undefined {
  if (envFile === undefined) return undefined;
  const path = fromFile(envFile);
  if (exampleEnvFile !== undefined && exampleEnvFile !== envFile)
    return { path, fallback: fromFile(exampleEnvFile) };
  const isIgnored = git(folder, 'check-ignore', '--quiet', envFile) !== undefined;
  return isIgnored ? { path, required: false } : path;
}

export function envFileText(entry: EnvFileEntry): string {
  if (typeof entry === 'string') return `all others come from ${entry}`;
  return entry.fallback === undefined
    ? `all others come from ${entry.path}. Git ignores it, so set them in CI`
    : `all others come from ${entry.path}, or from ${entry.fallback} where it is missing`;
}
