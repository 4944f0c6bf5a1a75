/** Starts the further processes of an instance. They have no `ready`, so silence shows that they are. */
import { unobservedNames } from '../file/dependencies.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { companionStartMs, readyPollMs } from '../testbed/timing.ts';
import type { AppFile } from '../file/read.ts';
import type { Trace } from '../traffic/trace.ts';
import type { Program } from './program.ts';

/** No proxy can keep a broker that is not observed from giving the task of A to a companion of B. */
export function startsCompanionsLate({ app, dependencies }: AppFile): boolean {
  return app.companions !== undefined && unobservedNames(dependencies).length > 0;
}

export class Companions {
  readonly #testbed: Testbed;
  readonly #program: Program;
  readonly #trace: Trace;
  readonly #pending: [string, NonNullable<AppFile['app']['companions']>[string]][];
  /** When a new companion was last seen to run. */
  #busyMs: number | undefined;

  constructor(testbed: Testbed, program: Program, trace: Trace, areRunning: boolean) {
    this.#testbed = testbed;
    this.#program = program;
    this.#trace = trace;
    this.#pending = areRunning ? [] : Object.entries(testbed.file.app.companions ?? {});
  }

  /** Waits until they have started up. A later call waits again if their requests had been suspended. */
  async start(): Promise<void> {
    for (const [name, command] of this.#pending.splice(0)) {
      this.#program.addCompanion(name, command);
      this.#busyMs = performance.now();
    }
    if (this.#busyMs === undefined) return;
    let busyPolls = 0;
    const hasStarted = (): boolean => {
      // A timer makes a process runnable for a moment, but a start keeps it so.
      busyPolls = this.#program.isAsleep() ? 0 : busyPolls + 1;
      if (busyPolls > 8) this.#busyMs = performance.now();
      const sinceMs = Math.max(this.#busyMs ?? 0, this.#trace.progressMs);
      return this.#program.closed || performance.now() - sinceMs > companionStartMs;
    };
    const { file, signal } = this.#testbed;
    await untilTrue(hasStarted, file.app.timeout / 3, signal, readyPollMs);
  }
}
