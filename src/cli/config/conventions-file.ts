/** Finds and loads the custom conventions file. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import { readUserFile, type UserFile } from './user-file.ts';
import type { Environment } from '../../base/domain/env.ts';
import { conventionCatalogs } from '../../systems/registry.ts';

const conventionsFile: UserFile = {
  what: 'conventions file',
  flag: '--conventions',
  variable: 'FENCEPOST_CONVENTIONS',
  usual: 'conventions.yaml',
  code: 'conventions-file',
};

/**
 * Loads the named file, else FENCEPOST_CONVENTIONS, else `~/.config/fencepost/conventions.yaml`
 * (XDG_CONFIG_HOME) if it exists. Files are never merged.
 * @throws {UsageError} the file cannot be read
 * @throws {InputFileError} the file is invalid
 */
export async function loadConventions(
  named: string | undefined,
  env: Environment,
): Promise<CustomConventions> {
  const found = await readUserFile(conventionsFile, named, env);
  if (found === undefined) return [];
  // Load the decoders and the schema only if there is a file.
  const { parseConventions } = await import('./conventions-schema.ts');
  return parseConventions(found.text, found.file, await conventionCatalogs());
}
