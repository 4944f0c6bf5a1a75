/** The errors of fencepost's own connections to a database in an application test. */
import { TargetError } from '../../../base/domain/errors.ts';
import { displayEndpoint, type Endpoint } from '../../../base/domain/target.ts';
import { messageOf } from './connection.ts';

export function cannotConnect(
  title: string,
  server: Endpoint,
  cause: unknown,
  { reason, hint } = {
    reason: messageOf(cause),
    hint: 'check the URL and the password, and that the server is running',
  },
): TargetError {
  const message = `cannot connect to ${title} at ${displayEndpoint(server)}: ${reason}`;
  return new TargetError(message, { code: 'target-unreachable', hint, cause });
}

export function statementFailed(cause: unknown): TargetError {
  return new TargetError(messageOf(cause), { code: 'sql-failed', cause });
}
