/** Finds the profile of a target's locks: only where it was named, since it can make findings milder. */
import type { Profile } from '../../domain/audit/profile.ts';
import { readUserFile, type Environment, type NamedFile } from './user-file.ts';
import type { AuditSuite } from '../../audit/suite.ts';

const profileFile: NamedFile = {
  what: 'profile',
  flag: '--profile',
  variable: 'FENCEPOST_PROFILE',
  code: 'profile-file',
};

/**
 * The profile that was named, by option or FENCEPOST_PROFILE; undefined where none was.
 * @throws {UsageError} the file cannot be read @throws {InputFileError} it is not as it should be
 */
export async function loadProfile(
  named: string | undefined,
  env: Environment,
  suites: readonly AuditSuite[],
): Promise<Profile | undefined> {
  const found = await readUserFile(profileFile, named, env);
  if (found === undefined) return undefined;
  const { parseProfile } = await import('./profile-schema.ts');
  return parseProfile(found.text, found.file, suites);
}
