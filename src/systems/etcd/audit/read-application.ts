/**
 * Derives an application user's lock permissions from its roles, without running lock operations.
 */
import type { IPermission } from 'etcd3';
import type { EtcdConnection } from '../client/connection.ts';
import {
  onOwnLocks,
  type ApplicationRights,
  type DeniedStep,
  type LockTrial,
} from '../../../locks/model/audit/application-rights.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { readIdentity } from '../backend/identity.ts';
import { covers, everyKey, keyRange, queueRange } from '../client/key-range.ts';
import { permissionsOf, rangeOf, reads, rolesOf, writes } from '../client/permissions.ts';

/** A user has either the root role or permissions on key ranges. */
interface Rights {
  readonly root: boolean;
  readonly permissions: readonly IPermission[];
}

/** Checks the sampled locks. Returns unknown if access is denied or the user does not exist. */
export async function readApplication(
  connection: EtcdConnection,
  user: Text,
  {
    locks,
    openToAll,
  }: { readonly locks: readonly LockSnapshot[]; readonly openToAll: Known<boolean> },
  signal: AbortSignal,
): Promise<Known<ApplicationRights>> {
  const tried = locks.flatMap((lock) => (lock.identity === undefined ? [] : [lock]));
  if (openToAll.kind === 'unknown') return openToAll;
  if (openToAll.value) {
    const harm = ['authentication is disabled, so any client can delete any lock'];
    return known({ user, locks: tried.length, denied: [], harm });
  }
  const rights = await readRights(connection, user, signal);
  if (rights.kind === 'unknown') return rights;
  const { root, permissions } = rights.value;
  const trials = root ? [] : tried.flatMap((lock) => tryLock(lock, permissions));
  const found = root ? { locks: tried.length, denied: [] } : onOwnLocks(trials);
  return known({ user, ...found, harm: harmOf(user, rights.value) });
}

async function readRights(
  connection: EtcdConnection,
  user: Text,
  signal: AbortSignal,
): Promise<Known<Rights>> {
  try {
    const name = textToBuffer(user).toString();
    const roles = await rolesOf(connection, name, signal);
    const permissions: IPermission[] = [];
    for (const role of roles) permissions.push(...(await permissionsOf(connection, role, signal)));
    return known({ root: roles.includes('root'), permissions });
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    if (error.code === 'permission-denied') {
      return unknown(
        `the roles of ${user} are visible only to root and to ${user}`,
        `run the audit with the root role, or as ${user}`,
      );
    }
    // etcd's error for an unknown user maps to this code.
    if (error.code !== 'password-needed') throw error;
    return unknown(`there is no user ${user}`, '`etcdctl user list` lists the users');
  }
}

/** Whether the permissions together allow writing every key. */
export function writesAll(permissions: readonly IPermission[]): boolean {
  return covers(permissions.filter(writes).map(rangeOf), everyKey);
}

function harmOf(user: Text, { root, permissions }: Rights): readonly string[] {
  if (root) return [`${user} has the role root`];
  return writesAll(permissions) ? [`${user} may write every key`] : [];
}

/**
 * Acquiring reads the lock's keys and puts one. Releasing deletes that key. Keepalives need no
 * permission.
 */
function tryLock(
  { ref, identity }: LockSnapshot,
  permissions: readonly IPermission[],
): readonly LockTrial[] {
  if (identity === undefined) return [];
  const { name, key } = readIdentity(identity.record);
  const [wanted, words] =
    key === name ? [keyRange(key), key] : [queueRange(name), `${name}/ --prefix`];
  const mayRead = covers(permissions.filter(reads).map(rangeOf), wanted);
  const mayWrite = covers(permissions.filter(writes).map(rangeOf), wanted);
  const refused = (step: DeniedStep['step'], command: string, right: string): DeniedStep => ({
    lock: ref.name,
    step,
    command: stringToText(`${command} ${words}`),
    why: stringToText(`none of its roles ${right} the whole range`),
  });
  const denied = [
    ...(mayWrite ? [] : [refused('take', 'put', 'writes')]),
    ...(mayRead ? [] : [refused('take', 'get', 'reads')]),
    ...(mayWrite ? [] : [refused('release', 'del', 'writes')]),
  ];
  return [{ own: mayWrite, denied }];
}
