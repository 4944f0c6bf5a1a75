/** Finds a file of the user's: named on the command line, in the environment, or at its usual place. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { systemCode, systemReason, UsageError } from '../../domain/errors.ts';
import { readText, writtenByHand } from '../../platform/files/bounded-text.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A file that is read only when it is named. */
export interface NamedFile {
  /** What it is called in errors: `conventions file`. */
  readonly what: string;
  readonly flag: string;
  readonly variable: string;
  /** Code of the error when it cannot be read. */
  readonly code: string;
}

export interface UserFile extends NamedFile {
  /** Its name in `~/.config/fencepost` (XDG_CONFIG_HOME). */
  readonly usual: string;
}

/**
 * The first of the three that is given; never several. Undefined when nobody asked for it and it is
 * not at its usual place.
 * @throws {UsageError} it cannot be read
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
    return { file, text: await readText(file, writtenByHand) };
  } catch (cause) {
    const code = systemCode(cause, 'unreadable');
    if (requested === undefined && (code === 'ENOENT' || code === 'ENOTDIR')) return undefined;
    throw new UsageError(`cannot read the ${kind.what} "${file}": ${systemReason(cause)}`, {
      code: kind.code,
      hint: `specify a readable file with ${kind.flag}, or omit the option (also: ${kind.variable})`,
      cause,
      definite: true,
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

/** Where `readUserFile` looks, whether the file is there or not. */
export function placeOf(kind: UserFile, named: string | undefined, env: Environment): string {
  return requestedFor(kind, named, env) ?? usualPlace(kind, env);
}

/** Where the file is when nobody names it. */
export function usualPlace({ usual }: UserFile, env: Environment): string {
  const config = env['XDG_CONFIG_HOME'] ?? '';
  return join(config === '' ? join(homedir(), '.config') : config, 'fencepost', usual);
}
