/** Reads this machine's releases of one lock from the release log. */
import { systemCode, systemReason, UsageError } from '../../../base/domain/errors.ts';
import type { AuditRecord } from '../../../locks/model/audit-record.ts';
import type { Text } from '../../../base/domain/text.ts';
import { isSameTarget } from '../../../locks/lineage.ts';
import { readChain } from '../../release-log/audit-log.ts';
import { auditLogFile } from '../../release-log/audit-log-file.ts';
import { auditRecords } from '../../release-log/audit-records.ts';
import { readText, writtenByPrograms } from '../../../base/platform/files/bounded-text.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';

export interface LoggedReleases {
  readonly releases: readonly AuditRecord[];
  /** Reasons why releases may be missing. */
  readonly warnings: readonly string[];
}

/** @throws {UsageError} `unreadable-file`, only for a log that the user named */
export async function loggedReleases(
  name: Text,
  targets: readonly string[],
  auditLog: string | undefined,
  io: Io,
): Promise<LoggedReleases> {
  const file = auditLog ?? auditLogFile(io.env);
  let text: string;
  try {
    text = await readText(file, writtenByPrograms);
  } catch (cause) {
    const message = printable(`cannot read the release log "${file}": ${systemReason(cause)}`);
    if (auditLog === undefined) {
      return { releases: [], warnings: systemCode(cause, '') === 'ENOENT' ? [] : [message] };
    }
    const hint = 'pass the log that `fencepost release` wrote to --audit-log';
    throw new UsageError(message, { code: 'unreadable-file', hint, cause });
  }
  const { lines, brokenAt } = readChain(text);
  const named = auditRecords(lines).filter(
    ({ lock, outcome }) => lock === name && outcome !== 'refused',
  );
  const releases = named.filter(({ target }) =>
    targets.some((one) => isSameTarget(one, target ?? '')),
  );
  const warnings: string[] = [];
  if (named.length > releases.length) {
    warnings.push('releases of this name on other target URLs are not shown; see `fencepost log`');
  }
  if (brokenAt !== undefined)
    warnings.push(`the hash chain of the release log breaks at line ${brokenAt}`);
  return { releases, warnings };
}
