/** Checks during planning that the ACLs allow every request of a release. */
import { isNodeError, isRefused, loginHint, zooKeeperCodes, isNoNode } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import type { Preflight } from '../../../domain/lock/release.ts';
import type { Target } from '../../../domain/target.ts';
import { stringToText } from '../../../domain/text.ts';
import { anyone, permissions } from './acl.ts';
import type { FindContext } from './find.ts';
import { readIdentity } from './identity.ts';
import { parentOf } from './records.ts';

/** Versions count up from 0, and -1 matches any. The server checks the ACL before the version. */
const unmatchedVersion = -2;

export async function preflightRelease(
  { session, conventions, target }: FindContext & { readonly target: Target },
  { identity }: LockSnapshot,
): Promise<Preflight> {
  if (identity === undefined) return { result: 'ok' };
  const grant = readIdentity(identity);
  const deletes = conventions.byId(grant.convention).freedBy === undefined;
  const writes = !deletes || !grant.uniqueName;
  const missing: string[] = [];
  if (writes && !(await isAllowed(session, 'write', grant.path)))
    missing.push(`WRITE on ${grant.path}`);
  if (deletes && !(await isAllowed(session, 'delete', grant.path)))
    missing.push(`DELETE on ${parentOf(grant.path) ?? '/'}`);
  if (missing.length === 0) return { result: 'ok' };
  return {
    result: 'denied',
    reason: `this account lacks ${stringToText(missing.join(' and '))}`,
    remedy: loginHint(target),
  };
}

/** Only the server can evaluate a restricted ACL, so this sends a request that cannot succeed. */
async function isAllowed(
  session: ZooKeeperSession,
  action: 'write' | 'delete',
  path: string,
): Promise<boolean> {
  try {
    const acl = await session
      .getAcl(action === 'write' ? path : (parentOf(path) ?? '/'))
      .catch((error: unknown) => {
        if (isRefused(error)) return [];
        throw error;
      });
    if ((anyone(acl) & permissions[action]) !== 0) return true;
    if (action === 'write') await session.setData(path, Buffer.alloc(0), unmatchedVersion);
    else await session.remove(path, unmatchedVersion);
  } catch (error) {
    if (isRefused(error)) return false;
    if (!isNodeError(error, zooKeeperCodes.badVersion) && !isNoNode(error)) throw error;
  }
  return true;
}
