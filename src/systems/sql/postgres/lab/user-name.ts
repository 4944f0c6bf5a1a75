/** initdb refuses a user ID without a name. nss_wrapper supplies one, as in the official image. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../../base/domain/env.ts';
import { TargetError } from '../../../../base/domain/errors.ts';
import { libraryFolders, treeFolder, type LabProgram } from '../../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../../chaos/lab/recipe.ts';
import { accountName, userId } from '../../../../base/platform/user.ts';

const name = 'libnss-wrapper';

function librariesIn(root: string): readonly string[] {
  return libraryFolders(root)
    .map((folder) => join(folder, 'libnss_wrapper.so'))
    .filter((file) => existsSync(file));
}

const nssWrapper: ServerProgram = {
  name,
  debianPackages: { needed: [name], wanted: [], dependencies: false },
  homebrewName: name,
  location: 'libnss_wrapper.so under /usr/lib',
  find(env) {
    const [file] = [treeFolder(env, 'postgres'), '/', treeFolder(env, name)].flatMap(librariesIn);
    return file === undefined ? undefined : { file, env: {}, from: 'installed' };
  },
  version: () => Promise.resolve(undefined),
  linkedFiles: (root) => ({ files: librariesIn(root) }),
};

/** What this user needs besides the server. A PostgreSQL of the system comes without it. */
export function userNamePrograms(): readonly ServerProgram[] {
  return accountName() === undefined ? [nssWrapper] : [];
}

/** @returns the variables that the server needs @throws {TargetError} `lab-server-missing` */
export function provideUserName(env: Environment, folder: string): LabProgram['env'] {
  if (accountName() !== undefined) return {};
  const library = nssWrapper.find(env)?.file;
  if (library === undefined)
    throw new TargetError(`PostgreSQL cannot run as user ID ${userId()}, which has no name`, {
      code: 'lab-server-missing',
      hint: 'run `fencepost lab install postgres`, or add the user to /etc/passwd',
      definite: true,
    });
  const file = join(folder, 'passwd');
  writeFileSync(file, `postgres:x:${userId()}:${process.getgid?.() ?? 0}::${folder}:/bin/sh\n`);
  return { LD_PRELOAD: library, NSS_WRAPPER_PASSWD: file, NSS_WRAPPER_GROUP: '/etc/group' };
}
