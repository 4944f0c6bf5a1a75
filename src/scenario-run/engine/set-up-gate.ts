/**
 * Delays scripts until other executions have finished their setup. On a small machine, starting a
 * dozen processes causes enough load for the leases of running scripts to expire.
 */

export class SetUpGate {
  #settingUp = 0;
  readonly #waiting: (() => void)[] = [];

  /** Registers a setup. Call `leave` exactly once, even if the setup fails. */
  enter(): void {
    this.#settingUp += 1;
  }

  leave(): void {
    this.#settingUp -= 1;
    if (this.#settingUp > 0) return;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  /** Resolves when no setup is in progress. */
  async quiet(): Promise<void> {
    if (this.#settingUp === 0) return;
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
    });
  }
}
