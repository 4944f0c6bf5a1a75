/** Unpacks a system tool such as `nft`, as the servers are. */
import { join } from 'node:path';
import writeFileAtomic from 'write-file-atomic';
import { shellQuote } from '../../../base/domain/shell-quote.ts';
import { isExecutable, libraryPath, queryVersion, treeFolder } from '../programs.ts';
import type { ServerProgram } from '../recipe.ts';
import { installServers, type InstallOptions } from './install.ts';

/** Releases differ in which of them has the program. */
const programFolders = ['usr/sbin', 'usr/bin', 'sbin', 'bin'];

/**
 * @returns the path of a script that runs the tool with its libraries
 * @throws {TargetError} it cannot be unpacked on this system
 */
export async function unpackTool(
  name: string,
  debianPackage: string,
  options: InstallOptions,
): Promise<string> {
  const tool = toolProgram(name, debianPackage);
  await installServers([{ programs: [tool] }], options);
  const { file = '', env = {} } = tool.find(options.env) ?? {};
  const script = join(treeFolder(options.env, name), `run-${name}`);
  const command = `LD_LIBRARY_PATH=${shellQuote(env['LD_LIBRARY_PATH'] ?? '')} exec ${shellQuote(file)} "$@"`;
  // It is written each time, because the cache may have moved.
  await writeFileAtomic(script, `#!/bin/sh\n${command}\n`, { mode: 0o755, fsync: false });
  return script;
}

function toolProgram(name: string, debianPackage: string): ServerProgram {
  const filesIn = (root: string): readonly string[] =>
    programFolders.map((folder) => join(root, folder, name)).filter(isExecutable);
  return {
    name,
    debianPackages: { needed: [debianPackage], wanted: [], dependencies: true },
    homebrewName: debianPackage,
    location: `${name} on PATH`,
    find(env) {
      const root = treeFolder(env, name);
      const [file] = filesIn(root);
      return file === undefined ? undefined : { file, env: libraryPath(root), from: 'installed' };
    },
    version: (program) => queryVersion(program, ['-V'], /(\d[\d.]+)/),
    linkedFiles: (root) => ({ files: filesIn(root).slice(0, 1) }),
  };
}
