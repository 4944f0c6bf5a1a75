/** Error types. Each has a stable code, a one-sentence message, a hint and an exit code. */

/** Exit codes, the same for every command. */
export const exitCodes = {
  ok: 0,
  violated: 1,
  usage: 2,
  inconclusive: 3,
  target: 4,
  refused: 5,
  changed: 6,
  undo: 7,
  bug: 70,
  interrupted: 130,
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

export interface ErrorDetails {
  /** Stable kebab-case code for machines, e.g. `target-unreachable`. */
  readonly code: string;
  /** What to do next, one or two lines. */
  readonly hint?: string | undefined;
  readonly cause?: unknown;
  /** Whether the failed operation definitely had no effect on the server. Default: `isDefinite`. */
  readonly definite?: boolean;
}

/** Base of every expected failure. `message` says what happened, with the offending value. */
export class FencepostError extends Error {
  /** Whether this kind of error rejects an operation before it changes anything. */
  static readonly isDefinite: boolean = false;
  readonly code: string;
  readonly hint: string | undefined;
  readonly definite: boolean;
  readonly exitCode: ExitCode = exitCodes.bug;

  constructor(message: string, details: ErrorDetails) {
    super(message, { cause: details.cause });
    this.name = new.target.name;
    this.code = details.code;
    this.hint = details.hint;
    this.definite = details.definite ?? new.target.isDefinite;
  }

  /** The first line of the hint, for compact output. */
  get remedy(): string | undefined {
    return this.hint?.split('\n', 1)[0];
  }
}

/** Bad flag, bad URL, bad name, or an unusable worker. */
export class UsageError extends FencepostError {
  static override readonly isDefinite = true;
  override readonly exitCode = exitCodes.usage;
}

export interface SourcePosition {
  readonly file: string;
  /** 1-based. */
  readonly line: number;
  /** 1-based. */
  readonly column: number;
}

/** An input file (scenario, history, configuration) is malformed at a known place. */
export class InputFileError extends FencepostError {
  static override readonly isDefinite = true;
  override readonly exitCode = exitCodes.usage;
  readonly position: SourcePosition;

  constructor(message: string, position: SourcePosition, details: ErrorDetails) {
    super(`${position.file}:${position.line}:${position.column}: ${message}`, details);
    this.position = position;
  }
}

/** The target is unreachable, or its reply violates the protocol. */
export class TargetError extends FencepostError {
  override readonly exitCode = exitCodes.target;
}

/** The target denied access: a wrong password or a missing permission. */
export class PermissionError extends FencepostError {
  override readonly exitCode = exitCodes.target;
}

/** A guard refused the release; nothing was deleted. */
export class GuardRefused extends FencepostError {
  static override readonly isDefinite = true;
  override readonly exitCode = exitCodes.refused;
}

/** The lock changed hands or was gone before we acted; nothing was deleted. */
export class LockChanged extends FencepostError {
  static override readonly isDefinite = true;
  override readonly exitCode = exitCodes.changed;
}

/** A fault could not be applied or not be proven: the run is inconclusive. */
export class FaultNotApplied extends FencepostError {
  override readonly exitCode = exitCodes.inconclusive;
}

/** Saved evidence is missing or has been modified. */
export class EvidenceLost extends FencepostError {
  override readonly exitCode = exitCodes.inconclusive;
}

/** Something could not be undone: `fencepost heal`. */
export class UndoFailed extends FencepostError {
  override readonly exitCode = exitCodes.undo;
}

/** SIGINT, SIGTERM or SIGHUP; everything was undone first. */
export class Interrupted extends FencepostError {
  override readonly exitCode = exitCodes.interrupted;

  /** @param when ends the sentence: `while servers were starting` */
  constructor(details: Pick<ErrorDetails, 'definite' | 'cause'> = {}, when = '') {
    super(`interrupted ${when}`.trim(), { code: 'interrupted', ...details });
  }
}

/** An internal invariant was violated. */
export class InternalError extends FencepostError {
  override readonly exitCode = exitCodes.bug;
}

/** Returns the system error code, such as `ENOENT`, or `otherwise` if there is none. */
export function systemCode(error: unknown, otherwise: string): string {
  return error instanceof Error && 'code' in error ? String(error.code) : otherwise;
}

/** Descriptions of file system errors caused by the environment. */
const systemWords: ReadonlyMap<string, string> = new Map([
  ['ENOSPC', 'no space left on device'],
  ['EDQUOT', 'the disk quota is exceeded'],
  ['EFBIG', 'the file size limit is exceeded'],
  ['EROFS', 'the file system is read-only'],
  ['EACCES', 'permission denied'],
  ['EPERM', 'not permitted'],
  ['EIO', 'input/output error'],
  ['ENOTDIR', 'a part of the path is not a folder'],
  ['EISDIR', 'it is a folder'],
  ['ENAMETOOLONG', 'the name is too long'],
  ['EMFILE', 'too many open files'],
  ['ENFILE', 'too many open files in the system'],
]);

/** Descriptions of errors caused by a given path or address. */
const givenWords: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'no such file or folder'],
  ['EEXIST', 'it already exists'],
  ['ELOOP', 'too many levels of symbolic links'],
  ['EADDRINUSE', 'the port is in use'],
  ['EADDRNOTAVAIL', 'this machine has no such address'],
]);

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns text like `no space left on device`, or the message for other codes. */
export function systemReason(error: unknown): string {
  const code = systemCode(error, '');
  return systemWords.get(code) ?? givenWords.get(code) ?? errorMessage(error);
}

/** Returns the path of a file system error, or undefined for any other error. */
export function failedPath(error: unknown): string | undefined {
  if (!(error instanceof Error) || !systemWords.has(systemCode(error, ''))) return undefined;
  if (!('syscall' in error)) return undefined;
  return 'path' in error && typeof error.path === 'string' ? error.path : '';
}

/** The error of a fault that changed nothing. */
export function notApplied(message: string, hint?: string): FaultNotApplied {
  return new FaultNotApplied(message, { code: 'fault-not-applied', hint, definite: true });
}

/** For `catch`: returns an expected failure as a value. @throws any other error */
export function expectedError(error: unknown): FencepostError {
  if (error instanceof FencepostError) return error;
  throw error;
}

/** For `catch`, where a failure only leaves something unknown. Rethrows a bug. */
export function ignoreExpected(error: unknown): undefined {
  expectedError(error);
}
