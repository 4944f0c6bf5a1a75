/** How a command line ends: errors become one sentence on stderr and one exit code. */
import {
  exitCodes,
  failedPath,
  FencepostError,
  systemCode,
  systemReason,
  type ExitCode,
} from '../domain/errors.ts';
import { redactSecrets } from '../domain/redact.ts';
import { printable } from '../platform/terminal/escape.ts';
import { lossSentence, type Io } from './io.ts';

/** For the help of the whole program. */
export const exitCodeHelp = `Exit codes:
  0    done; every invariant held, every fault was proven
  1    an invariant was violated, or an audit check failed
  2    usage or input error (a program under test may already have run)
  3    inconclusive: not proven, not exercised, or evidence is missing
  4    the target could not be reached, or denied access
  5    a guard refused the release
  6    the lock changed hands, or was gone: nothing was deleted
  7    something could not be undone: run \`fencepost heal\`
  70   a bug in fencepost
  130  interrupted; all changes were undone`;

/** Tells an error on stderr, without a stack trace and without secrets, and gives its exit code. */
export function reportError(error: unknown, io: Io): ExitCode {
  if (io.signal.aborted && !isOwnResult(error)) return reportAbort(io);
  if (error instanceof FencepostError) {
    io.err(`fencepost: ${redactSecrets(printable(error.message))}\n`);
    if (error.hint !== undefined) {
      io.err(`  ${redactSecrets(printable(error.hint)).replaceAll('\n', '\n  ')}\n`);
    }
    return error.exitCode;
  }
  const path = failedPath(error);
  return path === undefined ? reportBug(error, io) : reportSystem(error, path, io);
}

/**
 * Tells why one of several targets is missing from an answer, and gives the exit code: whatever its
 * reason is, others were asked, and "nothing was touched" (2) would not be true. A bug stays one.
 */
export function reportMissing(error: unknown, io: Io): ExitCode {
  return reportError(error, io) === exitCodes.bug ? exitCodes.bug : exitCodes.target;
}

/**
 * The exit code once everything is written: output that went nowhere is no success. It is said once,
 * on stderr, where that still takes anything.
 */
export function afterOutput(code: ExitCode, io: Io): ExitCode {
  const { lost } = io;
  if (lost === undefined || lost.reportedElsewhere) return code;
  io.err(`${lossSentence(lost)}\n`);
  const byTheLoss = code === exitCodes.interrupted && io.signal.reason === lost.error;
  return code === exitCodes.ok || byTheLoss ? exitCodes.inconclusive : code;
}

/** Room that ran out says nothing of what was asked (3); a place that cannot be used is input (2). */
const ranOut: ReadonlySet<string> = new Set([
  'ENOSPC',
  'EDQUOT',
  'EFBIG',
  'EIO',
  'EMFILE',
  'ENFILE',
]);

function reportSystem(error: unknown, path: string, io: Io): ExitCode {
  const place = path === '' ? 'a fencepost file' : `"${printable(path)}"`;
  io.err(`fencepost: ${place} cannot be used: ${systemReason(error)}\n`);
  if (ranOut.has(systemCode(error, ''))) return exitCodes.inconclusive;
  io.err(
    "  choose a writable location with XDG_STATE_HOME, XDG_CACHE_HOME or the command's option\n",
  );
  return exitCodes.usage;
}

/** After Ctrl-C only these still say something: what was done, or could not be undone. */
function isOwnResult(error: unknown): boolean {
  if (!(error instanceof FencepostError)) return false;
  const code: ExitCode = error.exitCode;
  return code !== exitCodes.interrupted && code !== exitCodes.target;
}

function reportAbort(io: Io): ExitCode {
  // Lost output is told at the end. A terminal that closes takes it, too, but is no trouble with a file.
  const reason: unknown = io.signal.reason;
  if (reason === 'EPIPE' || (io.lost !== undefined && reason === io.lost.error))
    return exitCodes.ok;
  io.err('fencepost: interrupted\n');
  return exitCodes.interrupted;
}

function reportBug(error: unknown, io: Io): ExitCode {
  const message = error instanceof Error ? error.message : String(error);
  io.err(`fencepost: internal error: ${redactSecrets(printable(message))}\n`);
  io.err('  this is a bug in fencepost; set FENCEPOST_DEBUG=1 for a stack trace\n');
  if (io.env['FENCEPOST_DEBUG'] === '1' && error instanceof Error) {
    io.err(`${redactSecrets(printable(error.stack ?? ''))}\n`);
  }
  return exitCodes.bug;
}
