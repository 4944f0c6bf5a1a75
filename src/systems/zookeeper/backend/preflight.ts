/** Checks during planning that the ACLs allow every request of a release. */
import {
  ifReadable,
  isNodeError,
  isRefused,
  loginHint,
  zooKeeperCodes,
  isNoNode,
} from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Preflight } from '../../../locks/model/release.ts';
import type { Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { anyone, permissions } from './acl.ts';
import type { FindContext } from './find.ts';
import { canGuard } from './guarded-write.ts';
import { readIdentity, type NodeIdentity } from './identity.ts';
import { changeBeforeDelete } from './preview.ts';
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
  const isUnguarded = deletes && !grant.uniqueName && !(await isGuarded(session, grant));
  const writes = !deletes || isUnguarded;
  const missing: string[] = [];
  if (writes && !(await isAllowed(session, 'write', grant.path)))
    missing.push(`WRITE on ${grant.path}`);
  if (deletes && !(await isAllowed(session, 'delete', grant.path)))
    missing.push(`DELETE on ${parentOf(grant.path) ?? '/'}`);
  if (missing.length === 0) return isUnguarded ? unguarded(grant) : { result: 'ok' };
  return {
    result: 'denied',
    reason: `this account lacks ${stringToText(missing.join(' and '))}`,
    remedy: loginHint(target),
  };
}

function unguarded({ path }: NodeIdentity): Preflight {
  return {
    result: 'incomplete',
    reason: `this account lacks READ or CREATE on ${stringToText(parentOf(path) ?? '/')}, so the release must write the node before it deletes it: ${changeBeforeDelete}`,
    remedy: 'use an account with these permissions, or restart any waiter that does not proceed',
  };
}

async function isGuarded(session: ZooKeeperSession, grant: NodeIdentity): Promise<boolean> {
  const acl = (await ifReadable(session.getAcl(parentOf(grant.path) ?? '/'))) ?? [];
  const needed = permissions.read | permissions.create;
  return (anyone(acl) & needed) === needed || canGuard(session, grant);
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
