/** Loads an audit profile. It has no default path, because it can lower a finding's severity. */
import { noteOwnFile } from '../../chaos/store/own-files.ts';
import type { AuditProfile } from '../../locks/model/audit/profile.ts';
import { readUserFile, type NamedFile } from '../../cli/config/user-file.ts';
import type { Environment } from '../../base/domain/env.ts';
import type { AuditSuite } from '../../locks/audit/suite.ts';

const profileFile: NamedFile = {
  what: 'profile',
  flag: '--profile',
  variable: 'FENCEPOST_PROFILE',
  code: 'profile-file',
};

/**
 * Loads the profile named by the option or FENCEPOST_PROFILE, if any.
 * @throws {UsageError} the file cannot be read
 * @throws {InputFileError} the file is invalid
 */
export async function loadProfile(
  named: string | undefined,
  env: Environment,
  suites: readonly AuditSuite[],
): Promise<AuditProfile | undefined> {
  const found = await readUserFile(profileFile, named, env);
  if (found === undefined) return undefined;
  const { parseProfile } = await import('./profile-schema.ts');
  const profile = parseProfile(found.text, found.file, suites);
  noteOwnFile(found.file);
  return profile;
}
