/** Shortens the starts of a JVM under test, with two options and an archive of the classes that it loads. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { newFolderPath, removeFolder } from '../../chaos/recovery/remove-folder.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { JvmLauncher, Testbed } from '../testbed/testbed.ts';
import { runCommand } from './actions.ts';
import { lenientOption, quickStartOptions, tunableJava, type JavaCommand } from './jvm-options.ts';

const maxArchiveMs = 60_000;

/** All the testbeds of a test share it. */
export class JvmTuning {
  readonly #java: JavaCommand;
  readonly #classList: string;
  readonly #archive: string;
  #hasListed = false;
  #options: Promise<readonly string[]> | undefined;

  private constructor(java: JavaCommand, folder: string) {
    this.#java = java;
    this.#classList = join(folder, 'classes.txt');
    this.#archive = join(folder, 'classes.jsa');
  }

  /** @returns undefined if the program is no JVM, or the user has chosen how it runs */
  static open({ file, env, runId }: Testbed, undoing: Undoing): JvmTuning | undefined {
    const java = tunableJava(file, env);
    if (java === undefined) return undefined;
    const path = newFolderPath();
    undoing.announce(`folder ${path}`, { type: 'remove-folder', path, tag: `${runId}/` }, () =>
      removeFolder(path),
    );
    mkdirSync(path, 0o700);
    return new JvmTuning(java, path);
  }

  /** Chooses the options of the next processes of one testbed. */
  newLauncher(): JvmLauncher {
    let quickOptions: readonly string[] | undefined;
    return {
      commandFor: (command) =>
        typeof command === 'string'
          ? command
          : command.toSpliced(1, 0, ...(quickOptions ?? this.#plainOptions())),
      withQuickStart: async (testbed, work) => {
        quickOptions = await (this.#options ??= this.#prepare(testbed));
        return work().finally(() => (quickOptions = undefined));
      },
    };
  }

  /** For a run with the user's own settings. The first one also lists the classes that it loads. */
  #plainOptions(): readonly string[] {
    if (this.#hasListed) return [];
    this.#hasListed = true;
    return [lenientOption, `-XX:DumpLoadedClassList=${this.#classList}`];
  }

  /** Builds the archive, and tells the user. @returns the options for a quick start */
  async #prepare(testbed: Testbed): Promise<readonly string[]> {
    const hasArchive = await this.#buildArchive(testbed);
    const added = `${quickStartOptions.join(' ')}${hasArchive ? ' and a class archive' : ''}`;
    testbed.onNote?.(
      `trials start the JVM with ${added}. A violation is confirmed without them. To switch them off, set "tuneJvm: false" under "app".`,
    );
    const archive = hasArchive ? [`-XX:SharedArchiveFile=${this.#archive}`] : [];
    return [lenientOption, ...quickStartOptions, ...archive];
  }

  /** It does not run the program. It fails on an old JVM, and if the class path has a folder. */
  async #buildArchive(testbed: Testbed): Promise<boolean> {
    const { executable, classPath, moduleOptions } = this.#java;
    if (classPath === undefined || !existsSync(this.#classList)) return false;
    testbed.onProgress('building a class archive for the JVM');
    const command = [
      executable,
      '-Xshare:dump',
      ...quickStartOptions,
      ...moduleOptions,
      `-XX:SharedClassListFile=${this.#classList}`,
      `-XX:SharedArchiveFile=${this.#archive}`,
      '-cp',
      classPath,
    ];
    const { exitCode } = await runCommand(testbed, command, { timeoutMs: maxArchiveMs });
    return exitCode === 0 && existsSync(this.#archive);
  }
}
