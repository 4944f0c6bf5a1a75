/** Chooses the JVM options of the next processes of one testbed. */
import type { JvmLauncher, Testbed } from '../testbed/testbed.ts';
import type { CommandLine } from '../file/shapes.ts';
import type { JvmTuning } from './jvm-tuning.ts';

export class JvmSwitch implements JvmLauncher {
  readonly #tuning: JvmTuning;
  #quickOptions: readonly string[] | undefined;

  constructor(tuning: JvmTuning) {
    this.#tuning = tuning;
  }

  commandFor(command: CommandLine): CommandLine {
    if (typeof command === 'string') return command;
    return command.toSpliced(1, 0, ...(this.#quickOptions ?? this.#tuning.plainOptions()));
  }

  async withQuickStart<T>(testbed: Testbed, work: () => Promise<T>): Promise<T> {
    this.#quickOptions = await this.#tuning.quickOptions(testbed);
    try {
      return await work();
    } finally {
      this.#quickOptions = undefined;
    }
  }
}
