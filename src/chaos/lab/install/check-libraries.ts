/** Uses ldd to check that an unpacked program's shared libraries are available. */
import { TargetError } from '../../../base/domain/errors.ts';
import { libraryPath } from '../programs.ts';
import { runProgram } from './run-program.ts';
import type { ServerProgram } from '../recipe.ts';

/** @throws {TargetError} `library-missing` if a library is in neither the tree nor the system */
export async function checkLibraries(root: string, program: ServerProgram): Promise<void> {
  const { files, libraryFolders = [] } = program.linkedFiles(root);
  const { LD_LIBRARY_PATH: path = '' } = libraryPath(root);
  const env = { LD_LIBRARY_PATH: [path, ...libraryFolders].join(':') };
  for (const file of files) {
    const output = await runProgram('ldd', [file], { env });
    const missing = [...output.matchAll(/^\s*(\S+) => not found/gm)].map(([, name]) => name);
    if (missing.length === 0) continue;
    throw new TargetError(
      `${program.name} requires shared libraries that were not found: ${missing.join(', ')}`,
      {
        code: 'library-missing',
        hint: `install ${program.name} with your package manager, and make sure that it is on PATH`,
        definite: true,
      },
    );
  }
}
