/** Locates events in a diagram, for the endpoints of violation arrows. */
import type { PicturePoint } from '../../base/domain/run-picture.ts';
import { isBusiness } from '../../locks/history/model/attempts.ts';
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type { HistoryIndex, Operation } from '../../locks/history/model/history.ts';
import { operationsOf, toMs, type Lanes } from './picture-lanes.ts';

export class Places {
  readonly #lanes: Lanes;
  readonly #events: ReadonlyMap<number, TimedEvent>;
  readonly #operations: ReadonlyMap<string, Operation>;

  constructor(index: HistoryIndex, lanes: Lanes) {
    this.#lanes = lanes;
    this.#events = new Map(index.events.map((event) => [event.seq, event]));
    this.#operations = new Map(operationsOf(index).map((one) => [one.invoke.op, one]));
  }

  /** Returns the event's position, or an empty list for an unknown seq. */
  of(seq: number): readonly PicturePoint[] {
    const event = this.#events.get(seq);
    return event === undefined ? [] : [this.#point(event)];
  }

  #point(event: TimedEvent): PicturePoint {
    const atMs = toMs(event.timeNs);
    const lanes = this.#lanes;
    switch (event.kind) {
      case 'invoke':
      case 'notice':
        return { lane: lanes.worker(event.worker), atMs };
      case 'complete': {
        const invoke = this.#operations.get(event.op)?.invoke;
        const work = invoke !== undefined && isBusiness(invoke.action);
        return { lane: work ? lanes.resource(invoke.resource) : lanes.worker(event.process), atMs };
      }
      case 'observation':
        if (event.fact === 'effect-row') return this.#rowPoint(event);
        return { lane: lanes.service(event.lock), atMs };
      case 'fault':
        return { lane: lanes.knownWorker(event.target ?? '') ?? 0, atMs };
    }
  }

  /**
   * The ledger is read at the end, so a row is placed at the reply to the write that created it.
   */
  #rowPoint(row: TimedEvent<'observation'>): PicturePoint {
    const lane = this.#lanes.resource(row.resource);
    const wrote = [...this.#operations.values()].find(
      ({ invoke }) =>
        row.effectId !== undefined &&
        invoke.effectId === row.effectId &&
        invoke.fence === row.fence,
    );
    return { lane, atMs: toMs(wrote === undefined ? row.timeNs : replyOf(wrote)) };
  }
}

/** Returns the reply time in ns, or the start time if there was no reply. */
export function replyOf({ replyNs, startNs }: Operation): number {
  return Number.isFinite(replyNs) ? replyNs : startNs;
}
