/** Loads the profile and the waivers. They have no default path, because they can weaken a finding. */
import { noteOwnFile } from '../../chaos/store/own-files.ts';
import type { CheckDescription } from '../../locks/model/audit/audit-report.ts';
import type { AuditProfile } from '../../locks/model/audit/profile.ts';
import type { Waiver } from '../../locks/model/audit/waiver.ts';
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

const waiverFile: NamedFile = {
  what: 'waiver file',
  flag: '--waivers',
  variable: 'FENCEPOST_WAIVERS',
  code: 'waiver-file',
};

/**
 * Loads the waivers from the file named by the option or FENCEPOST_WAIVERS, if any.
 * @throws {UsageError} the file cannot be read
 * @throws {InputFileError} the file is invalid
 */
export async function loadWaivers(
  named: string | undefined,
  env: Environment,
  checks: readonly CheckDescription[],
): Promise<readonly Waiver[]> {
  const found = await readUserFile(waiverFile, named, env);
  if (found === undefined) return [];
  const { parseWaivers } = await import('./waivers-schema.ts');
  const waivers = parseWaivers(found.text, found.file, checks, Date.now());
  noteOwnFile(found.file);
  return waivers;
}
