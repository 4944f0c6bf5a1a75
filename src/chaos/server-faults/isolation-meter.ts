/** Measures for how long an isolated server goes on serving a client that uses only that server. */
import { setTimeout as delay } from 'node:timers/promises';
import type { IsolationReport } from '../model/cluster-report.ts';
import type { LeaseProbe } from '../protocol/cluster-access.ts';
import { pollIntervalMs } from './effects.ts';

export class IsolationMeter {
  readonly #server: string;
  readonly #probe: LeaseProbe;
  #cutMs = Infinity;
  #stoppedMs = 0;
  #lastServedMs = 0;
  #isServed = true;
  #isOver = false;

  constructor(server: string, probe: LeaseProbe) {
    this.#server = server;
    this.#probe = probe;
    void this.#poll();
  }

  markCut(): void {
    this.#cutMs = performance.now();
  }

  /** Call it before the server rejoins. */
  stop(): void {
    if (this.#isOver) return;
    this.#probe.close();
    this.#stoppedMs = performance.now();
    this.#isOver = true;
  }

  report(): IsolationReport {
    return {
      server: this.#server,
      served: this.#probe.tries,
      servedMs: Math.round(Math.max(0, this.#lastServedMs - this.#cutMs)),
      lastedMs: Math.round(Math.max(0, this.#stoppedMs - this.#cutMs)),
      hasStopped: !this.#isServed,
    };
  }

  async #poll(): Promise<void> {
    while (!this.#isOver) {
      this.#record(performance.now(), await this.#probe.isServed());
      await delay(pollIntervalMs);
    }
  }

  #record(sentMs: number, isServed: boolean): void {
    if (this.#isOver) return;
    this.#isServed = isServed;
    if (isServed) this.#lastServedMs = sentMs;
  }
}
