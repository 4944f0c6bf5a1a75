/** Finds a team's conventions file and makes conventions of it. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import { readUserFile, type Environment, type UserFile } from './user-file.ts';
import { conventionCatalogs } from '../../systems/registry.ts';

const conventionsFile: UserFile = {
  what: 'conventions file',
  flag: '--conventions',
  variable: 'FENCEPOST_CONVENTIONS',
  usual: 'conventions.yaml',
  code: 'conventions-file',
};

/**
 * The conventions of the file that was named, else of FENCEPOST_CONVENTIONS, else of
 * `~/.config/fencepost/conventions.yaml` (XDG_CONFIG_HOME) where there is one. Never of several.
 * @throws {UsageError} the file cannot be read @throws {InputFileError} it is not as it should be
 */
export async function loadConventions(
  named: string | undefined,
  env: Environment,
): Promise<CustomConventions> {
  const found = await readUserFile(conventionsFile, named, env);
  if (found === undefined) return [];
  // Decoders and schema are only needed where there is a file.
  const { parseConventions } = await import('./conventions-schema.ts');
  return parseConventions(found.text, found.file, await conventionCatalogs());
}
