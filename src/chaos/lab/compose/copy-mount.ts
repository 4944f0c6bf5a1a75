/** Copies a file or folder of the host that a container may write. */
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  realpathSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemReason, TargetError } from '../../../base/domain/errors.ts';
import { entriesOf } from './settings.ts';

/** A source that does not exist becomes an empty folder. @throws {TargetError} */
export function copyMount(source: string, copy: string): void {
  if (existsSync(copy)) return;
  try {
    if (existsSync(source)) {
      const real = realpathSync(source);
      cpSync(real, copy, { recursive: true, verbatimSymlinks: true });
      copyAccess(real, copy);
    } else {
      mkdirSync(copy);
      // The server may run as any user. The folder around this one is private.
      chmodSync(copy, 0o777);
    }
  } catch (cause) {
    throw new TargetError(`cannot copy "${source}": ${systemReason(cause)}`, {
      code: 'compose-not-started',
      hint: 'add `:ro` to its mount, or use a volume',
      cause,
    });
  }
}

/** `cpSync` keeps no owner, and on Node.js 22 not the mode of a folder. */
function copyAccess(source: string, copy: string): void {
  const stats = lstatSync(source);
  if (stats.isSymbolicLink()) return;
  for (const name of entriesOf(copy)) copyAccess(join(source, name), join(copy, name));
  let mode = stats.mode & 0o777;
  try {
    chownSync(copy, stats.uid, stats.gid);
  } catch {
    // Only root can give a file away, so everyone gets the owner's rights. MySQL ignores settings that anyone can write.
    mode |= ((mode >> 6) * 0o011) & (source.endsWith('.cnf') ? 0o055 : 0o077);
  }
  chmodSync(copy, mode);
}
