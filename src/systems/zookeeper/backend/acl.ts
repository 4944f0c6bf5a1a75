/** ZooKeeper ACL permissions. */
import type { AclEntry } from '../client/session.ts';

export const permissions = { read: 1, write: 2, create: 4, delete: 8, admin: 16 } as const;

const letters = [
  ['c', permissions.create],
  ['d', permissions.delete],
  ['r', permissions.read],
  ['w', permissions.write],
  ['a', permissions.admin],
] as const;

/** `cdrwa`, as zkCli writes them. */
export function lettersOf(bits: number): string {
  return letters.flatMap(([letter, bit]) => ((bits & bit) === 0 ? [] : letter)).join('');
}

/** The permissions of `world:anyone`. */
export function anyone(acl: readonly AclEntry[]): number {
  return permissionBits(acl, isAnyone);
}

export function isAnyone({ scheme, id }: AclEntry['id']): boolean {
  return scheme === 'world' && id === 'anyone';
}

/** The combined permissions of the matching entries. */
export function permissionBits(
  acl: readonly AclEntry[],
  whose: (id: AclEntry['id']) => boolean,
): number {
  return acl.reduce((bits, one) => (whose(one.id) ? bits | one.permission : bits), 0);
}
