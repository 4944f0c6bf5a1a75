/** Converts node-zookeeper-client errors to fencepost errors, marking definite failures. */
import { FencepostError, PermissionError, TargetError } from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { usesSasl } from '../target.ts';

/** The ZooKeeper error numbers that the backend handles. */
export const zooKeeperCodes = {
  connectionLoss: -4,
  noNode: -101,
  noAuth: -102,
  badVersion: -103,
  nodeExists: -110,
  notEmpty: -111,
  sessionExpired: -112,
  authRequired: -124,
} as const;

/** The server returned an error number, so the request had no effect. */
export class NodeError extends FencepostError {
  readonly number: number;

  constructor(number: number, name: string, path: string) {
    super(`${name} at ${stringToText(path)}`, {
      code: `zookeeper-${name.toLowerCase().replaceAll('_', '-')}`,
      definite: true,
    });
    this.number = number;
  }
}

/** Whether the server answered with exactly this error number. */
export function isNodeError(error: unknown, number: number): boolean {
  return error instanceof NodeError && error.number === number;
}

export function isNoNode(error: unknown): boolean {
  return isNodeError(error, zooKeeperCodes.noNode);
}

/** The result of a request, or undefined if its node does not exist. */
export function ifPresent<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (isNoNode(error)) return undefined;
    throw error;
  });
}

/** The result of a read, or undefined if its node does not exist or this account may not read it. */
export function ifReadable<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) => {
    if (isNoNode(error) || isRefused(error)) return undefined;
    throw error;
  });
}

/** `not-sent` makes a connection failure definite. */
export function toFencepostError(
  cause: unknown,
  path: string,
  target: Target,
  how: 'sent' | 'not-sent',
): FencepostError {
  const number = numberOf(cause);
  if (number === zooKeeperCodes.noAuth) return refused(path, target);
  if (number === zooKeeperCodes.authRequired) return authRequired(target);
  const lost = number === zooKeeperCodes.connectionLoss || number === zooKeeperCodes.sessionExpired;
  if (number !== undefined && !lost) return new NodeError(number, nameOf(cause), path);
  const what = typeof cause === 'string' ? cause : lost ? 'connection lost' : String(cause);
  return new TargetError(
    `${displayTarget(target)}: ${stringToText(what)} (${stringToText(path)})`,
    {
      code: 'target-lost',
      hint: lostHint(target),
      cause,
      definite: how === 'not-sent',
    },
  );
}

/** A server that requires SASL closes the connection, and its reason does not always arrive. */
function lostHint(target: Target): string {
  const hint = 'try again; check the ensemble’s health with `srvr` on each member';
  const hasDigestLogin = target.username !== undefined && !usesSasl(target);
  return hasDigestLogin ? `${hint}; if it requires SASL, add sasl=digest-md5 to the target` : hint;
}

/** Whether the node's ACL refused this identity. */
export function isRefused(error: unknown): boolean {
  return error instanceof PermissionError && error.code === 'zookeeper-no-auth';
}

function refused(path: string, target: Target): PermissionError {
  return new PermissionError(
    `permission denied at ${stringToText(path)} on ${displayTarget(target)}`,
    {
      code: 'zookeeper-no-auth',
      hint: `the node’s ACL denies access. ${loginHint(target)}`,
      definite: true,
    },
  );
}

function authRequired(target: Target): PermissionError {
  return new PermissionError(`${displayTarget(target)} requires authentication`, {
    code: 'zookeeper-auth-required',
    hint: loginHint(target),
    definite: true,
  });
}

/** The logins that the target has not tried. A client cannot read the ACL that denies it access. */
export function loginHint(target: Target): string {
  const others = 'For x509, use zks:// with cert= and key=. Kerberos is not supported.';
  if (usesSasl(target))
    return `The SASL login succeeded; check this user's permissions. For a digest user, remove sasl=. ${others}`;
  const first =
    target.username === undefined
      ? 'Give a user and password in the target.'
      : 'For a digest user, check the password.';
  return `${first} For a SASL user, add sasl=digest-md5 to the target. ${others}`;
}

function numberOf(cause: unknown): number | undefined {
  if (typeof cause !== 'object' || cause === null || !('code' in cause)) return undefined;
  return typeof cause.code === 'number' ? cause.code : undefined;
}

function nameOf(cause: unknown): string {
  if (typeof cause !== 'object' || cause === null || !('name' in cause)) return 'ERROR';
  return typeof cause.name === 'string' ? cause.name : 'ERROR';
}
