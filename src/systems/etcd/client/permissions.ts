/** Reads the roles of a user, and what each role permits. */
import type { IPermission } from 'etcd3';
import type { EtcdConnection } from './connection.ts';
import type { KeyRange } from './key-range.ts';

export async function rolesOf(
  connection: EtcdConnection,
  name: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  return (await connection.read((api, how) => api.auth.userGet({ name }, how), { signal })).roles;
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

export function reads({ permType }: IPermission): boolean {
  return permType !== 'Write';
}

export function rangeOf({ key, range_end: end }: IPermission): KeyRange {
  return { from: key, end: end.length === 0 ? undefined : end };
}
