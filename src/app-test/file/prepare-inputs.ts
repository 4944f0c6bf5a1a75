/** Finds the files that `prepareInputs` lists. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { globSync } from 'tinyglobby';
import { systemReason } from '../../base/domain/errors.ts';
import type { FileProblem } from '../../base/platform/files/yaml-source.ts';
import type { AppSpec } from './schema.ts';

/** These change without a change of the source. */
const generated = /\/(?:__pycache__|\.git|fencepost-runs)\/|\/\.DS_Store$/;

/** @param folder of the application file @returns absolute paths, in order */
export function findInputs(
  { prepare, prepareInputs }: AppSpec,
  folder: string,
  problems: FileProblem[],
): readonly string[] | undefined {
  if (prepareInputs === undefined) return undefined;
  if (prepare.length === 0) {
    const message = '"prepareInputs" requires steps under "prepare"';
    const hint = 'move the migrations and seed data from "setup" to "prepare", or remove this key';
    problems.push({ path: ['prepareInputs'], atKey: true, message, hint });
  }
  const files = prepareInputs.flatMap((input, index) => {
    const reject = (message: string): readonly string[] => {
      const hint = 'write a file, folder or glob relative to the application file, with "/"';
      problems.push({ path: ['prepareInputs', index], message, hint });
      return [];
    };
    try {
      const found = filesOf(input, folder);
      for (const file of found) accessSync(file, constants.R_OK);
      return found.length > 0 ? found : reject(`"${input}" matches no file`);
    } catch (error) {
      return reject(`cannot read "${input}": ${systemReason(error)}`);
    }
  });
  return [...new Set(files)].sort();
}

/** A path that exists is not a glob, even if its name has brackets. */
function filesOf(input: string, folder: string): readonly string[] {
  const path = resolve(folder, input);
  if (existsSync(path) && statSync(path).isFile()) return [path];
  const [patterns, cwd] = existsSync(path) ? [['**'], path] : [[input, `${input}/**`], folder];
  return globSync(patterns, { cwd, dot: true, expandDirectories: false })
    .filter((file) => !generated.test(`/${file}`))
    .map((file) => resolve(cwd, file));
}
