/** Implements `log`: lists the recorded releases and verifies the hash chain. */
import {
  exitCodes,
  systemCode,
  systemReason,
  UsageError,
  type ExitCode,
} from '../../../base/domain/errors.ts';
import { globMatcher } from '../../../base/domain/glob.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import { readChain, type AuditChain } from '../../release-log/audit-log.ts';
import { auditLogFile } from '../../release-log/audit-log-file.ts';
import { auditRecords } from '../../release-log/audit-records.ts';
import { auditColumns, auditRecordJson } from '../../reports/release-log.ts';
import { schemaVersion, toJsonLine, toJsonText } from '../../../base/platform/terminal/json.ts';
import type { Io } from '../../../cli/io.ts';
import { writeRows } from '../common/listed-rows.ts';
import { paintFor } from '../../../cli/output.ts';
import { readText, writtenByPrograms } from '../../../base/platform/files/bounded-text.ts';
import { amount } from '../../../base/domain/amount.ts';

export interface LogOptions {
  readonly verify?: true;
  readonly limit?: number;
  readonly auditLog?: string;
  readonly headers: boolean;
  readonly output: string;
}

/**
 * Lists recorded releases. A missing default log is not an error.
 * @throws {UsageError} if the log file cannot be read
 */
export async function showLog(
  name: string | undefined,
  options: LogOptions,
  io: Io,
): Promise<ExitCode> {
  const { file, chain } = await readLog(options, io);
  const all = auditRecords(chain?.lines ?? []);
  const fits = name === undefined ? () => true : namedLike(name);
  const wanted = all.filter(({ lock }) => fits(lock));
  const shown = options.limit === undefined ? wanted : wanted.slice(-options.limit);
  const columns = auditColumns(await paintFor(io));
  const document = { file };
  const listed = { rows: shown, columns, json: auditRecordJson, key: 'releases', document };
  await writeRows(listed, options, io);
  const some = shown.length < wanted.length ? `the newest ${shown.length} of ` : '';
  io.err(`${some}${wanted.length} release${wanted.length === 1 ? '' : 's'} · ${file}\n`);
  if (chain?.brokenAt !== undefined) io.err(`fencepost: ${brokenWords(file, chain.brokenAt)}\n`);
  return exitCodes.ok;
}

/** Also matches literally, because a lock name can contain `*`. */
function namedLike(name: string): (lock: Text) => boolean {
  const exact = parseText(name);
  const fits = globMatcher([name], 'exact');
  return (lock) => lock === exact || fits(lock);
}

/**
 * Verifies the log's hash chain. A missing log is inconclusive.
 * @throws {UsageError} if a lock name is given, because the chain covers all locks
 */
export async function verifyLog(
  name: string | undefined,
  options: LogOptions,
  io: Io,
): Promise<ExitCode> {
  if (name !== undefined) {
    throw new UsageError(
      `--verify checks the whole release log, so it cannot be limited to "${name}"`,
      {
        code: 'verify-all',
        hint: 'omit the name: fencepost log --verify',
      },
    );
  }
  const { file, chain } = await readLog(options, io);
  const verdict =
    chain === undefined ? 'missing' : chain.brokenAt === undefined ? 'whole' : 'broken';
  if (options.output !== 'table') {
    const { count: lines, brokenAt, lastDigest } = chain ?? {};
    const document = { schemaVersion, file, verdict, lines, brokenAt, lastDigest };
    await io.out(
      options.output === 'json' ? `${toJsonText(document)}\n` : `${toJsonLine(document)}\n`,
    );
  } else await io.out(`${verifyWords(file, chain)}\n`);
  return { missing: exitCodes.inconclusive, whole: exitCodes.ok, broken: exitCodes.violated }[
    verdict
  ];
}

interface ReadLog {
  readonly file: string;
  /** Undefined if the default log does not exist. */
  readonly chain: AuditChain | undefined;
}

async function readLog({ auditLog }: LogOptions, io: Io): Promise<ReadLog> {
  const file = auditLog ?? auditLogFile(io.env);
  try {
    return { file, chain: readChain(await readText(file, writtenByPrograms)) };
  } catch (error) {
    const code = systemCode(error, 'failed');
    if (code === 'ENOENT' && auditLog === undefined) return { file, chain: undefined };
    throw new UsageError(`"${file}" cannot be read: ${systemReason(error)}`, {
      code: 'unreadable-file',
      hint: 'specify the release log with --audit-log FILE',
    });
  }
}

function verifyWords(file: string, chain: AuditChain | undefined): string {
  if (chain === undefined) return `nothing to verify: ${file} does not exist`;
  if (chain.brokenAt !== undefined) return `BROKEN   ${brokenWords(file, chain.brokenAt)}`;
  return `intact  ${amount(chain.count, 'line')}, last digest ${chain.lastDigest}`;
}

function brokenWords(file: string, line: number): string {
  return `${file}: the hash chain breaks at line ${line}: a line was edited, removed or truncated`;
}
