/** The source files of the program under test, and their names in a report. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import type { CodeFrame } from '../../chaos/model/violation.ts';
import { entriesIn } from '../../base/platform/files/project-files.ts';

type Place = Pick<CodeFrame, 'file' | 'repositoryPath'>;

const installed = /^.*\/(?:site-packages|dist-packages|node_modules|gems)\//;
const notSource = /^(?:\..*|node_modules|site-packages|fencepost-runs)$/;
const jvmSource = /\.(?:java|kt|scala|groovy)$/;
const maxFolders = 20_000;

export class SourceTree {
  readonly #folder: string;
  /** The root of the repository or, without a repository, the folder of the application file. */
  readonly #root: string;
  #jvmSources: readonly string[] | undefined;

  /** @param folder the folder of the application file */
  constructor(folder: string) {
    this.#folder = realpathSync(folder);
    this.#root = repositoryOf(this.#folder) ?? this.#folder;
  }

  /**
   * Names a file without the folders of this machine.
   * @param name an absolute path, or one relative to the application file
   */
  placeOf(name: string): Place {
    const given = resolve(this.#folder, name);
    if (installed.test(given)) return { file: given.replace(installed, '') };
    const exists = existsSync(given) && statSync(given).isFile();
    const path = exists ? realpathSync(given) : given;
    const repositoryPath = pathIn(this.#root, path);
    const file = pathIn(this.#folder, path) ?? repositoryPath ?? basename(path);
    return { file, ...(exists && repositoryPath !== undefined && { repositoryPath }) };
  }

  /**
   * @param names such as `example/Orders.java`
   * @returns the only file with such a name in the folder, or else in the repository
   */
  findJvmSource(...names: readonly string[]): Place | undefined {
    this.#jvmSources ??= jvmSourcesIn(this.#folder, this.#root);
    const all = this.#jvmSources.filter((path) => names.some((name) => path.endsWith(`/${name}`)));
    const near = all.filter((path) => pathIn(this.#folder, path) !== undefined);
    const [path, other] = near.length > 0 ? near : all;
    return path === undefined || other !== undefined ? undefined : this.placeOf(path);
  }
}

function repositoryOf(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder;
  return dirname(folder) === folder ? undefined : repositoryOf(dirname(folder));
}

function pathIn(folder: string, path: string): string | undefined {
  const inner = relative(folder, path);
  return inner.startsWith('../') || isAbsolute(inner) ? undefined : inner;
}

function jvmSourcesIn(...roots: readonly string[]): readonly string[] {
  const folders = new Set(roots);
  const files: string[] = [];
  for (const folder of folders) {
    for (const entry of entriesIn(folder)) {
      const path = join(folder, entry.name);
      if (!entry.isDirectory()) files.push(...(jvmSource.test(path) ? [path] : []));
      else if (!notSource.test(entry.name) && folders.size < maxFolders) folders.add(path);
    }
  }
  return files;
}
