/** Finds the waivers: only in a file that was named. */
import type { CheckDescription } from '../../domain/audit/audit-report.ts';
import type { Waiver } from '../../domain/audit/waiver.ts';
import { readUserFile, type Environment, type NamedFile } from './user-file.ts';

const waiverFile: NamedFile = {
  what: 'waiver file',
  flag: '--waivers',
  variable: 'FENCEPOST_WAIVERS',
  code: 'waiver-file',
};

/**
 * The waivers of the file that was named, by option or FENCEPOST_WAIVERS; none where none was.
 * @throws {UsageError} the file cannot be read @throws {InputFileError} it is not as it should be
 */
export async function loadWaivers(
  named: string | undefined,
  env: Environment,
  checks: readonly CheckDescription[],
): Promise<readonly Waiver[]> {
  const found = await readUserFile(waiverFile, named, env);
  if (found === undefined) return [];
  const { parseWaivers } = await import('./waivers-schema.ts');
  return parseWaivers(found.text, found.file, checks, Date.now());
}
