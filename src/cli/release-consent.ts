/** Who acts, on exactly which lock, and that a person meant it: shared by `release` and `clean`. */
import { hostname, userInfo } from 'node:os';
import type { Backend } from '../locks/backend.ts';
import { GuardRefused, PermissionError, UsageError } from '../domain/errors.ts';
import { unrecognised, type LockDetail } from '../domain/lock/lock.ts';
import { parseText, stringToText, type Text } from '../domain/text.ts';
import type { Operator } from '../locks/release/act.ts';
import { AuditLog, auditLogFile } from '../locks/release/audit-log.ts';
import { parseOverrides } from '../locks/release/overrides.ts';
import type { PlanRequest } from '../locks/release/plan.ts';
import { isReason } from '../locks/release/reason.ts';
import { rulingContext, type ChosenTarget } from './chosen-targets.ts';
import type { Io } from './io.ts';
import { lockRef, type LockRefOptions } from './lock-ref.ts';
import { outputRedactor } from './output-redactor.ts';
import { askLine } from './prompts.ts';
import type { TargetOptions } from './target-options.ts';

/** What both commands take. */
export interface ActOptions extends TargetOptions, LockRefOptions {
  readonly execute?: true;
  readonly expect?: string;
  readonly confirm?: string;
  readonly override?: readonly string[];
  readonly reason?: string;
  readonly auditLog?: string;
  readonly auditCopy?: string;
  readonly output: string;
}

/** What the command line alone asks for. @throws {UsageError} a bad override */
export function requestedAction(
  name: string,
  options: ActOptions,
  io: Io,
): Pick<
  PlanRequest,
  'execute' | 'ref' | 'expect' | 'interactive' | 'confirm' | 'reason' | 'overrides'
> {
  const { readableName } = options;
  const byThat = readableName !== undefined && options.confirm === readableName;
  const confirm = byThat ? name : options.confirm;
  return {
    execute: options.execute === true,
    ref: lockRef(name, options),
    expect: options.expect,
    interactive: io.inIsTerminal,
    confirm: confirm === undefined ? undefined : parseText(confirm),
    reason: requireReason(options),
    overrides: parseOverrides(options.override?.map(withoutPasswords) ?? []),
  };
}

/** @throws {UsageError} `no-reason` an act whose record would lack what its operator meant to say */
function requireReason({ execute, reason }: ActOptions): Text | undefined {
  const given = givenReason(reason);
  if (execute !== true || reason === undefined || given !== undefined) return given;
  throw new UsageError(`--reason "${stringToText(reason)}" does not contain an explanation`, {
    code: 'no-reason',
    hint: 'enter a ticket or an explanation, or omit --reason; nothing was changed',
    definite: true,
  });
}

/** A reason that says nothing is none: who pastes `--reason "…"` as it was printed gave none. */
export function givenReason(text: string | undefined): Text | undefined {
  return text !== undefined && isReason(text)
    ? stringToText(withoutPasswords(text.trim()))
    : undefined;
}

/** Reasons are stored in the release log, which later commands print. */
function withoutPasswords(text: string): string {
  return outputRedactor([text], {})(text);
}

/** The context of the target, and which production one sets its rules, if any. */
export async function contextRules(
  chosen: ChosenTarget,
  options: ActOptions,
  io: Io,
): Promise<Pick<PlanRequest, 'context' | 'production'>> {
  const marked = await rulingContext(chosen, options, io);
  const production = marked?.production === true ? marked.name : undefined;
  return { context: chosen.context?.name, production };
}

/** The log that the act is recorded in; a chain that somebody broke is told. */
export async function openAuditLog({ auditLog, auditCopy }: ActOptions, io: Io): Promise<AuditLog> {
  const fromEnvironment = io.env['FENCEPOST_AUDIT_COPY'] ?? '';
  const copyTo = auditCopy ?? (fromEnvironment.trim() === '' ? undefined : fromEnvironment);
  const log = await AuditLog.open(auditLog ?? auditLogFile(io.env), copyTo);
  if (log.brokenAt !== undefined) {
    io.err(
      `fencepost: the audit log's chain is broken at line ${log.brokenAt}: it was edited or truncated\n`,
    );
  }
  return log;
}

/** `--confirm` takes the place of typing; not in production, where somebody can type. */
export function mustType({ production }: PlanRequest, { confirm }: ActOptions, io: Io): boolean {
  return confirm === undefined || (production !== undefined && io.inIsTerminal);
}

/**
 * A pattern would make a list of locks out of one confirmation.
 * @throws {UsageError}
 */
export function refusePattern(name: string): void {
  if (!/[*?]/.test(name)) return;
  throw new UsageError(`"${name}" looks like a pattern, but this command takes one lock`, {
    code: 'no-patterns',
    hint: 'use the exact name; write a literal * as \\x2a and a literal ? as \\x3f',
    definite: true,
  });
}

/**
 * A context may have made another name of the one given, which is that of a lock, too: as `ls` prints it.
 * @throws {UsageError} `two-locks`: nobody can say which of them is meant
 */
export async function refuseTwoLocks(
  backend: Backend,
  name: string,
  { readableName }: Pick<ActOptions, 'readableName'>,
  { signal }: Io,
): Promise<void> {
  if (readableName === undefined) return;
  const [own, made] = [parseText(readableName), parseText(name)];
  const find = (one: Text): Promise<LockDetail | undefined> =>
    backend.inspect({ name: one }, signal).catch((error: unknown) => {
      // No name that a lock can have here, or one that is hidden from this account.
      if (error instanceof UsageError || error instanceof PermissionError) return undefined;
      throw error;
    });
  const other = await find(own);
  if (other === undefined || other.recognition.convention === unrecognised) return;
  // Some layouts put the same beginning before a name as the context does.
  const meant = await find(made);
  const { convention } = other.recognition;
  if (meant?.ref.name === other.ref.name && meant.recognition.convention === convention) return;
  throw new UsageError(
    `"${own}" is ambiguous: it is a lock, and also a resource whose lock is ${made}`,
    {
      code: 'two-locks',
      hint: `for the lock itself, use --target ${backend.display} instead of the context; for the resource, use the name ${made}`,
      definite: true,
    },
  );
}

export function operator(): Operator {
  return { user: userName(), host: hostname() };
}

/** A container may run under a user id that no name belongs to. */
export function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // Nothing is lost: the id is what identifies the user.
    return `uid ${process.getuid?.() ?? '?'}`;
  }
}

/**
 * Asks for the name of the lock, letter by letter the same; that of its resource will do.
 * @throws {GuardRefused} another one was typed
 */
export async function typeName(
  name: Text,
  { act, undone }: { readonly act: string; readonly undone: string },
  { readableName }: Pick<ActOptions, 'readableName'>,
  io: Io,
): Promise<void> {
  const typed = await askLine(`Type the lock's name to ${act} it: `, io);
  if (parseText(typed.trim()) === name || typed.trim() === readableName) return;
  throw new GuardRefused('the name typed is not the name of the lock', {
    code: 'not-confirmed',
    hint: `${undone}; the name is ${name}`,
    definite: true,
  });
}
