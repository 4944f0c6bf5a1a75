/** The only writer of a run's history: numbers events in the order of observation, on one clock. */
import type { History, HistoryEvent, HistoryHeader } from '../model/history-event.ts';

type Unnumbered<E> = E extends HistoryEvent ? Omit<E, 'seq' | 'atNs'> & { atNs?: bigint } : never;
/** An event without `seq`. `atNs` defaults to the time of recording. */
export type NewEvent = Unnumbered<HistoryEvent>;

export class HistoryRecorder {
  readonly #header: HistoryHeader;
  readonly #originNs: bigint;
  readonly #events: HistoryEvent[] = [];

  /** @param originNs the start of the run in monotonic ns (process.hrtime) */
  constructor(header: Omit<HistoryHeader, 'schemaVersion' | 'kind'>, originNs: bigint) {
    this.#header = { schemaVersion: 1, kind: 'header', ...header };
    this.#originNs = originNs;
  }

  record(event: NewEvent): HistoryEvent {
    const numbered: HistoryEvent = { atNs: this.nowNs(), ...event, seq: this.#events.length };
    this.#events.push(numbered);
    return numbered;
  }

  /** Monotonic ns since the run began. */
  nowNs(): bigint {
    return process.hrtime.bigint() - this.#originNs;
  }

  /** Converts a monotonic timestamp from any local process to ns since the run began. */
  toRunNs(monotonicNs: string | bigint): bigint {
    return BigInt(monotonicNs) - this.#originNs;
  }

  /** Milliseconds since the first event, for reports. Diagrams and checkers use the same origin. */
  reportMs(atNs = this.nowNs()): number {
    return Math.round(Number(atNs - this.#firstNs) / 1e4) / 100;
  }

  /** Converts a report time to this host's monotonic clock. */
  monotonicNs(reportMs: number): bigint {
    return this.#originNs + this.#firstNs + BigInt(Math.round(reportMs * 1e6));
  }

  get #firstNs(): bigint {
    return this.#events[0]?.atNs ?? this.nowNs();
  }

  history(): History {
    return { header: this.#header, events: [...this.#events] };
  }
}
