/** Converts the error numbers in server replies to fencepost errors. */
import { FencepostError, TargetError } from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { toFencepostError, zooKeeperCodes } from './errors.ts';

/**
 * The errors that a lock client can receive.
 * @see apache/zookeeper KeeperException.Code
 */
const names: Readonly<Record<number, string>> = {
  [-5]: 'MARSHALLING_ERROR',
  [-6]: 'UNIMPLEMENTED',
  [-8]: 'BAD_ARGUMENTS',
  [-101]: 'NO_NODE',
  [-102]: 'NO_AUTH',
  [-103]: 'BAD_VERSION',
  [-108]: 'NO_CHILDREN_FOR_EPHEMERALS',
  [-110]: 'NODE_EXISTS',
  [-111]: 'NOT_EMPTY',
  [-114]: 'INVALID_ACL',
  [-115]: 'AUTH_FAILED',
  [-118]: 'SESSION_MOVED',
  [-124]: 'AUTH_REQUIRED',
};

/** Server and connection error codes that guarantee that the request had no effect. */
export const definiteCodes: readonly string[] = [
  ...Object.values(names).map((name) => `zookeeper-${name.toLowerCase().replaceAll('_', '-')}`),
  'session-expired',
  'target-unreachable',
  'target-not-serving',
  'tls-failed',
  'auth-failed',
  'password-needed',
  'sasl-not-supported',
];

/** After an unlisted error, such as `-7` (operation timeout), the outcome is unknown. */
export function answerError(number: number, path: string, target: Target): FencepostError {
  if (number === zooKeeperCodes.sessionExpired) return sessionExpired(target);
  const name = names[number];
  if (name !== undefined) return toFencepostError({ code: number, name }, path, target, 'sent');
  return new TargetError(`${displayTarget(target)} answered with error ${number}`, {
    code: 'server-error',
    hint: 'see the log of that member',
  });
}

/** The session is unusable, and its ephemeral nodes have been deleted. */
export function sessionExpired(target: Target): TargetError {
  return new TargetError(`the session on ${displayTarget(target)} has expired`, {
    code: 'session-expired',
    hint: 'its ephemeral nodes are gone: acquire the lock again',
    definite: true,
  });
}

export function isSessionExpired(error: unknown): boolean {
  return error instanceof FencepostError && error.code === 'session-expired';
}

/** Whether the connection failed. The session may still be alive. */
export function isConnectionLost(error: unknown): boolean {
  return error instanceof TargetError && !isSessionExpired(error);
}
