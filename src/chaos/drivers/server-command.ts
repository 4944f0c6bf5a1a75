/** The time limit, the result and the display of a user's command for a live server. */
import { blot } from '../../base/domain/redact.ts';
import { defaultRecoveryMs, type ServerAbility } from '../fault-table/server-command.ts';
import type { Secret } from '../../base/domain/target.ts';
import type { CommandFailure } from './server-source.ts';
import { redactor } from '../../base/domain/redactor.ts';

export function commandLimitMs(recoveryMs: number): number {
  return Math.max(defaultRecoveryMs, recoveryMs);
}

/** Marks the processes of a command of this run, so that its watchdog can see whether they have ended. */
export function commandTag(action: ServerAbility, server = ''): string {
  return `command ${process.pid} ${action} ${server};`;
}

/** The start of the failure of a command that reached its time limit. */
export const timeoutText = 'it took longer than';

export function hasTimedOut(failure: CommandFailure): boolean {
  return failure?.startsWith(timeoutText) === true;
}

/** Whether a command ran and said no. A timeout, a missing program or a failure of SSH says nothing. */
export function isDenial(failure: CommandFailure): boolean {
  return Number(/^exit code (\d+)/.exec(failure ?? '')?.[1]) < 126;
}

/** For showing a command, or its output. */
export function redactCommand(text: string, password: Secret | undefined): string {
  const known = password?.reveal() ?? '';
  return redactor.command(known === '' ? text : text.replaceAll(known, blot));
}
