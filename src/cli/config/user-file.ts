/** Finds a user file from the command line, the environment or its default path. */
import { join } from 'node:path';
import { systemCode, systemReason, UsageError } from '../../base/domain/errors.ts';
import { readText, maxYamlBytes } from '../../base/platform/files/bounded-text.ts';
import type { Environment } from '../../base/domain/env.ts';
import { homeFolder } from '../../base/platform/user.ts';

/** A file that is read only when it is named. */
export interface NamedFile {
  /** The description in errors, such as `conventions file`. */
  readonly what: string;
  readonly flag: string;
  readonly variable: string;
  /** The error code for a read failure. */
  readonly code: string;
}

export interface UserFile extends NamedFile {
  /** Its name in `~/.config/fencepost` (XDG_CONFIG_HOME). */
  readonly usual: string;
}

/**
 * Reads the file from the flag, else the variable, else the default path. Returns undefined if none
 * was requested and the default does not exist.
 * @throws {UsageError} the file cannot be read
 */
export async function readUserFile(
  kind: NamedFile | UserFile,
  named: string | undefined,
  env: Environment,
): Promise<{ readonly file: string; readonly text: string } | undefined> {
  const requested = requestedFor(kind, named, env);
  const file = requested ?? ('usual' in kind ? usualPlace(kind, env) : undefined);
  if (file === undefined) return undefined;
  try {
    return { file, text: await readText(file, maxYamlBytes) };
  } catch (cause) {
    const code = systemCode(cause, 'unreadable');
    if (requested === undefined && (code === 'ENOENT' || code === 'ENOTDIR')) return undefined;
    throw new UsageError(`cannot read the ${kind.what} "${file}": ${systemReason(cause)}`, {
      code: kind.code,
      hint: `specify a readable file with ${kind.flag}, or omit the option (also: ${kind.variable})`,
      cause,
    });
  }
}

function requestedFor(
  { variable }: NamedFile,
  named: string | undefined,
  env: Environment,
): string | undefined {
  const fromEnvironment = env[variable] ?? '';
  return named ?? (fromEnvironment === '' ? undefined : fromEnvironment);
}

/** Returns the path that `readUserFile` reads, even if it does not exist. */
export function userFilePath(kind: UserFile, named: string | undefined, env: Environment): string {
  return requestedFor(kind, named, env) ?? usualPlace(kind, env);
}

/** Returns the default path. */
export function usualPlace({ usual }: UserFile, env: Environment): string {
  const config = env['XDG_CONFIG_HOME'] ?? '';
  return join(config === '' ? join(homeFolder(), '.config') : config, 'fencepost', usual);
}
