/** Proves that a worker was silent by finding a gap in its heartbeats. */
import type { Evidence } from '../../base/domain/evidence.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { Received, WorkerHandle } from '../workers/worker.ts';

const deadlineMs = 2000;
const pollIntervalMs = 5;

/** Starts watching on construction. The worker must already be silent. */
export class HeartbeatWatch {
  readonly #worker: WorkerHandle;
  readonly #beatsNs: bigint[] = [];
  readonly #beganNs = process.hrtime.bigint();
  readonly #unsubscribe: () => void;

  constructor(worker: WorkerHandle) {
    this.#worker = worker;
    this.#unsubscribe = worker.onMessage(({ message }: Received) => {
      if (message.type === 'heartbeat') this.#beatsNs.push(BigInt(message.atNs));
    });
  }

  /**
   * Waits for the first heartbeat after the silence.
   * @param fault a one-word name of the fault
   * @param endingNs monotonic ns just before the fault was undone
   */
  async evidence(fault: string, endingNs: bigint, nowNs: () => bigint): Promise<Evidence> {
    // Heartbeats sent before the silence can arrive late, so use the worker's timestamps.
    const first = (): bigint | undefined => this.#beatsNs.find((at) => at > this.#beganNs);
    await untilTrue(() => first() !== undefined, deadlineMs, undefined, pollIntervalMs);
    this.#unsubscribe();
    const next = first();
    const ms = (ns: bigint): string => (Number(ns) / 1e6).toFixed(0);
    return {
      source: 'heartbeats',
      atNs: nowNs(),
      fact:
        next === undefined
          ? 'no heartbeat after it was resumed'
          : `no heartbeat for ${ms(next - this.#beganNs)} ms, then heartbeats resumed`,
      proves: `worker ${this.#worker.id} was silent for the ${ms(endingNs - this.#beganNs)} ms of its ${fault}`,
      holds: next !== undefined && next >= endingNs,
    };
  }
}
