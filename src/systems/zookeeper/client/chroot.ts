/** The path of a target is a chroot: every node path is relative to it. */
import { TargetError } from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import type { NodeStat } from './node-stat.ts';

/** Empty, or a path without a trailing slash. */
export function chrootOf({ path }: Target): string {
  const inner = path.replace(/^\/+|\/+$/g, '');
  return inner === '' ? '' : `/${inner}`;
}

/** The path that the server knows. */
export function fullPath(chroot: string, path: string): string {
  return path === '/' && chroot !== '' ? chroot : chroot + path;
}

/** @throws {TargetError} `no-chroot` */
export async function requireChroot(
  connection: { exists(path: string): Promise<NodeStat | undefined> },
  target: Target,
): Promise<void> {
  const chroot = chrootOf(target);
  if (chroot === '' || (await connection.exists('/')) !== undefined) return;
  const ensemble = displayTarget({ ...target, path: '' });
  throw new TargetError(`chroot "${chroot}" does not exist on ${ensemble}`, {
    code: 'no-chroot',
    hint: 'remove the path from the target, or create the node first',
    definite: true,
  });
}
