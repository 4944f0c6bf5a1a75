/** Loads the config file and looks up contexts by name. */
import { stat } from 'node:fs/promises';
import { UsageError } from '../../base/domain/errors.ts';
import { didYouMean } from '../../base/domain/nearest.ts';
import type { Context, Contexts } from './contexts-schema.ts';
import { userFilePath, readUserFile, usualPlace, type UserFile } from './user-file.ts';
import type { Environment } from '../../base/domain/env.ts';

const configFile: UserFile = {
  what: 'config file',
  flag: '--config',
  variable: 'FENCEPOST_CONFIG',
  usual: 'config.yaml',
  code: 'config-file',
};

/** The contents and location of the config file. */
export interface ContextsFile extends Contexts {
  /** The path, even if the file does not exist. */
  readonly file: string;
  readonly exists: boolean;
  /** The access that other users have. */
  readonly exposure: Exposure;
}

export type Exposure = 'private' | 'readable' | 'writable';

/**
 * Loads the named file, else FENCEPOST_CONFIG, else `~/.config/fencepost/config.yaml`
 * (XDG_CONFIG_HOME). Without a file, there are no contexts.
 * @throws {UsageError} the file cannot be read
 * @throws {InputFileError} the file is invalid
 */
export async function loadContexts(
  named: string | undefined,
  env: Environment,
): Promise<ContextsFile> {
  const found = await readUserFile(configFile, named, env);
  if (found === undefined) {
    const file = usualPlace(configFile, env);
    return { file, exists: false, exposure: 'private', byName: new Map(), current: undefined };
  }
  const { file, text } = found;
  const { parseContexts } = await import('./contexts-schema.ts');
  const contexts = parseContexts(text, file);
  return { ...contexts, file, exists: true, exposure: await exposureOf(file) };
}

/** Where a new file would be written. */
export function contextsPlace(named: string | undefined, env: Environment): string {
  return userFilePath(configFile, named, env);
}

/** Any user who can write the file controls the password command. */
async function exposureOf(file: string): Promise<Exposure> {
  // No warning on Windows, which has no such modes, or for a file that was just deleted.
  const facts = process.platform === 'win32' ? undefined : await stat(file).catch(() => undefined);
  if (facts === undefined) return 'private';
  const foreign = facts.uid !== 0 && facts.uid !== process.getuid?.();
  if (foreign || (facts.mode & 0o022) !== 0) return 'writable';
  return (facts.mode & 0o044) === 0 ? 'private' : 'readable';
}

/** @throws {UsageError} `unknown-context`, with the nearest name or all of them */
export function contextNamed(name: string, { byName, file }: ContextsFile): Context {
  const context = byName.get(name);
  if (context !== undefined) return context;
  const known = [...byName.keys()];
  const all =
    known.length === 0
      ? `add it to ${file} with \`fencepost context add\`, or choose another file with --config`
      : `known: ${known.join(', ')}`;
  throw new UsageError(`unknown context "${name}"`, {
    code: 'unknown-context',
    hint: didYouMean(name, known) ?? all,
  });
}
