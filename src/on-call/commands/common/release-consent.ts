/** Operator identity, lock selection and confirmation for `release` and `clean`. */
import { hostname } from 'node:os';
import type { Backend } from '../../../locks/backend.ts';
import { GuardRefused, PermissionError, UsageError } from '../../../base/domain/errors.ts';
import { unrecognized, type LockDetail } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { Operator } from '../../release/act.ts';
import { AuditLog } from '../../release-log/audit-log.ts';
import { auditLogFile } from '../../release-log/audit-log-file.ts';
import { parseOverrides } from '../../release/overrides.ts';
import type { PlanRequest } from '../../release/plan.ts';
import { isReason } from '../../release/reason.ts';
import { rulingContext, type ChosenTarget } from '../../../cli/chosen-targets.ts';
import type { Io } from '../../../cli/io.ts';
import { lockRef, type LockRefOptions } from './lock-ref.ts';
import { outputRedactor } from '../../../cli/output-redactor.ts';
import { askLine } from '../../../cli/prompts.ts';
import type { TargetOptions } from '../../../cli/target-options.ts';
import { accountName, userId } from '../../../base/platform/user.ts';

/** Options shared by both commands. */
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

/**
 * Builds the part of a request that comes from the command line.
 * @throws {UsageError} an override is invalid
 */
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
    reason: requireReason('--reason', options.reason, options),
    overrides: parseOverrides(options.override?.map(withoutPasswords) ?? []),
  };
}

/** @throws {UsageError} `no-reason` when executing with a reason that has no content */
export function requireReason(
  flag: string,
  reason: string | undefined,
  { execute }: ActOptions,
): Text | undefined {
  const given = givenReason(reason);
  if (execute !== true || reason === undefined || given !== undefined) return given;
  throw new UsageError(`${flag} "${stringToText(reason)}" does not contain an explanation`, {
    code: 'no-reason',
    hint: `enter a ticket or an explanation, or omit ${flag}; nothing was changed`,
  });
}

/** Returns undefined for a reason without content, such as a pasted `--reason "…"`. */
export function givenReason(text: string | undefined): Text | undefined {
  return text !== undefined && isReason(text)
    ? stringToText(withoutPasswords(text.trim()))
    : undefined;
}

/** Reasons are stored in the release log, which later commands print. */
function withoutPasswords(text: string): string {
  return outputRedactor([text], {})(text);
}

/** Returns the target's context, and the production context whose rules apply, if any. */
export async function contextRules(
  chosen: ChosenTarget,
  options: ActOptions,
  io: Io,
): Promise<Pick<PlanRequest, 'context' | 'production'>> {
  const marked = await rulingContext(chosen, options, io);
  const production = marked?.production === true ? marked.name : undefined;
  return { context: chosen.context?.name, production };
}

/** Opens the release log, and warns if its chain is broken. */
export async function openAuditLog({ auditLog, auditCopy }: ActOptions, io: Io): Promise<AuditLog> {
  const fromEnvironment = io.env['FENCEPOST_AUDIT_COPY'] ?? '';
  const command = auditCopy ?? (fromEnvironment.trim() === '' ? undefined : fromEnvironment);
  const copyTo = command === undefined ? undefined : { command, redact: io.redact };
  const log = await AuditLog.open(auditLog ?? auditLogFile(io.env), copyTo);
  if (log.brokenAt !== undefined) {
    io.err(
      `fencepost: the release log's hash chain is broken at line ${log.brokenAt}: the log was edited or truncated\n`,
    );
  }
  return log;
}

/** `--confirm` replaces the prompt, except in production on a terminal. */
export function mustType({ production }: PlanRequest, { confirm }: ActOptions, io: Io): boolean {
  return confirm === undefined || (production !== undefined && io.inIsTerminal);
}

/**
 * Rejects patterns, so that one confirmation cannot cover many locks.
 * @throws {UsageError}
 */
export function refusePattern(name: string): void {
  if (!/[*?]/.test(name)) return;
  throw new UsageError(`"${name}" looks like a pattern, but this command takes one lock`, {
    code: 'no-patterns',
    hint: 'use the exact name; write a literal * as \\x2a and a literal ? as \\x3f',
  });
}

/**
 * Rejects a name that is both an existing lock and a resource that the context maps to another
 * lock.
 * @throws {UsageError} `two-locks`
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
      // The name is invalid on this backend, or hidden from this account.
      if (error instanceof UsageError || error instanceof PermissionError) return undefined;
      throw error;
    });
  const other = await find(own);
  if (other === undefined || other.recognition.convention === unrecognized) return;
  // Some conventions add the same prefix as the context does.
  const meant = await find(made);
  const { convention } = other.recognition;
  if (meant?.ref.name === other.ref.name && meant.recognition.convention === convention) return;
  throw new UsageError(
    `"${own}" is ambiguous: it is the name of a lock, and the context also maps it to the lock ${made}`,
    {
      code: 'two-locks',
      hint: `for the first lock, use --target ${backend.display} instead of the context; for the second, use the name ${made}`,
    },
  );
}

export function operator(): Operator {
  return { user: userName(), host: hostname() };
}

/** A container may run under a user ID that has no name. */
export function userName(): string {
  return accountName() ?? `uid ${userId()}`;
}

/**
 * Prompts for the exact name of the lock or of its resource.
 * @throws {GuardRefused} the typed name does not match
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
  });
}
