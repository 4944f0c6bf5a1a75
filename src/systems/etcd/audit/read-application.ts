/** What an application's account may do with its locks, by the roles that it has: nothing is run. */
import type { IPermission } from 'etcd3';
import type { EtcdConnection } from '../client/connection.ts';
import {
  onOwnLocks,
  type ApplicationRights,
  type DeniedStep,
  type LockTrial,
} from '../../../domain/audit/application-rights.ts';
import { FencepostError } from '../../../domain/errors.ts';
import { known, unknown, type Known } from '../../../domain/known.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import { stringToText, textToBytes, type Text } from '../../../domain/text.ts';
import { readIdentity } from '../backend/identity.ts';
import { covers, everyKey, keyRange, prefixRange, type KeyRange } from '../client/key-range.ts';

/** What a user may do: all, or some ranges of keys. */
interface Rights {
  readonly root: boolean;
  readonly permissions: readonly IPermission[];
}

/** Tried on the sampled locks. Refused, or without such a user, it is unknown. */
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
    const name = Buffer.from(textToBytes(user)).toString();
    const { roles } = await connection.read((api, how) => api.auth.userGet({ name }, how), {
      signal,
    });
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
    // The words in which etcd says that there is no user of that name.
    if (error.code !== 'password-needed') throw error;
    return unknown(`there is no user ${user}`, '`etcdctl user list` lists the users');
  }
}

export async function permissionsOf(
  connection: EtcdConnection,
  role: string,
  signal: AbortSignal,
): Promise<readonly IPermission[]> {
  return (await connection.read((api, how) => api.auth.roleGet({ role }, how), { signal })).perm;
}

export function writes({ permType }: IPermission): boolean {
  return permType !== 'Read';
}

/** By one permission or by all of them together. */
export function writesAll(permissions: readonly IPermission[]): boolean {
  return covers(permissions.filter(writes).map(rangeOf), everyKey);
}

function harmOf(user: Text, { root, permissions }: Rights): readonly string[] {
  if (root) return [`${user} has the role root`];
  return writesAll(permissions) ? [`${user} may write every key`] : [];
}

/**
 * Taking compares and reads the keys of the lock before it puts its own; releasing deletes that one. A
 * keepalive is refused to nobody.
 */
function tryLock(
  { ref, identity }: LockSnapshot,
  permissions: readonly IPermission[],
): readonly LockTrial[] {
  if (identity === undefined) return [];
  const { name, key } = readIdentity(identity.record);
  const [wanted, words] =
    key === name
      ? [keyRange(key), key]
      : [prefixRange(textToBytes(`${name}/`)), `${name}/ --prefix`];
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

export function reads({ permType }: IPermission): boolean {
  return permType !== 'Write';
}

export function rangeOf({ key, range_end: end }: IPermission): KeyRange {
  return { from: key, end: end.length === 0 ? undefined : end };
}
