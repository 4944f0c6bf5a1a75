/**
 * Delays scenarios until other executions have finished their setup. On a small machine, starting a
 * dozen processes causes enough load for the leases of running scenarios to expire.
 */

export class SetUpQueue {
  #settingUp = 0;
  readonly #waiting: (() => void)[] = [];

  /** `work` counts as a setup until it calls `onReady` or ends. `onReady` waits for all other setups. */
  async run<T>(work: (onReady: () => Promise<void>) => Promise<T>): Promise<T> {
    let isInside = true;
    const leave = (): void => {
      if (isInside) this.#leave();
      isInside = false;
    };
    this.#settingUp += 1;
    try {
      return await work(() => {
        leave();
        return this.#quiet();
      });
    } finally {
      leave();
    }
  }

  #leave(): void {
    this.#settingUp -= 1;
    if (this.#settingUp > 0) return;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  /** Resolves when no setup is in progress. */
  async #quiet(): Promise<void> {
    if (this.#settingUp === 0) return;
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
    });
  }
}
