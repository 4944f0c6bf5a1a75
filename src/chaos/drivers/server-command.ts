/** The time limit, the result and the display of a user's command for a live server. */
import { blot, redactSecrets } from '../../base/domain/redact.ts';
import { defaultRecoveryMs } from '../fault-table/server-command.ts';
import type { Secret } from '../../base/domain/target.ts';
import type { CommandFailure } from './server-source.ts';

export function commandLimitMs(recoveryMs: number): number {
  return Math.max(defaultRecoveryMs, recoveryMs);
}

/** Whether a command ran and said no. A timeout, a missing program or a failure of SSH says nothing. */
export function isDenial(failure: CommandFailure): boolean {
  return Number(/^exit code (\d+)/.exec(failure ?? '')?.[1]) < 126;
}

/** An option or a variable that usually takes a secret, and its value unless that is a variable. */
const secretArgument =
  /((?:\s(?:-a|--[\w-]*(?:pass|token|secret|auth)[\w-]*)|\bsshpass\s+-p|\bBearer)[\s=]+|\s(?:-u|--user)[\s=]+[^\s:]+:(?!\/\/)|\b\w*(?:pass|token|secret|auth|key)\w*=)(?!"?\$|-)(?:"[^"]*"|'[^']*'|[^\s"']+)/gi;

/** For showing a command, or its output. */
export function redactCommand(text: string, password: Secret | undefined): string {
  const known = password?.reveal() ?? '';
  return redactSecrets(known === '' ? text : text.replaceAll(known, blot)).replace(
    secretArgument,
    `$1${blot}`,
  );
}
