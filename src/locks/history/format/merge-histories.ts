/** Merges the files of one run into one history. */
import { putInOrder, type TimedEvent } from '../model/timed-events.ts';
import type { HistoryHeader } from '../../model/history-event.ts';
import type { HistoryGroup, NamedHistory } from './related-histories.ts';
import { joinWallClocks } from './unix-times.ts';

export function mergeHistories(group: HistoryGroup): NamedHistory {
  const parts = joinWallClocks(group);
  if (parts.length === 1) return parts[0];
  const header = mergedHeader(parts);
  const scopes = new NameScopes(parts);
  // Numbers that count across files are kept, so that a missing file shows as a gap.
  const isNumbered = !parts.every(({ events }) => events.every(({ seq }, at) => seq === at));
  const events = parts.flatMap((part, file) =>
    part.events.map((event) => {
      const clock = event.clock ?? part.header.clock;
      return {
        ...event,
        ...scopes.uniqueNames(event, file),
        clock: clock === header.clock ? undefined : clock,
      };
    }),
  );
  const notes = new Set(parts.flatMap((part) => part.notes));
  return {
    name: parts.map(({ name }) => name).join(' + '),
    header,
    events: putInOrder(events, isNumbered),
    isNumbered,
    notes: [`merged ${parts.length} files into one history`, ...notes],
  };
}

function mergedHeader(parts: HistoryGroup): HistoryHeader {
  const declared = parts.flatMap(({ header }) => header.invariants ?? []);
  const invariants = [...new Map(declared.map((spec) => [JSON.stringify(spec), spec])).values()];
  const skewsMs = parts.flatMap(({ header }) => header.maxSkewMs ?? []);
  return {
    ...parts[0].header,
    ...(invariants.length === 0 ? {} : { invariants }),
    ...(skewsMs.length === 0 ? {} : { maxSkewMs: Math.max(...skewsMs) }),
  };
}

/** Each process may number its operations from 1 and call its worker `main`. */
class NameScopes {
  /** For each file: the process that invoked each operation id. */
  readonly #invoked: readonly ReadonlyMap<string, string>[];
  readonly #processesByWorker = new Map<string, Set<string>>();

  constructor(parts: HistoryGroup) {
    this.#invoked = parts.map(({ events }) => {
      const invoked = new Map<string, string>();
      for (const event of events) {
        if (event.kind !== 'invoke') continue;
        const { process, worker, op } = event;
        invoked.set(op, process);
        const processes = this.#processesByWorker.get(worker) ?? new Set<string>();
        this.#processesByWorker.set(worker, processes.add(process));
      }
      return invoked;
    });
  }

  uniqueNames(event: TimedEvent, file: number): { readonly op?: string; readonly worker?: string } {
    const names: { op?: string; worker?: string } = {};
    if ('op' in event)
      names.op = `${this.#invokedIn(event.op, event.process, file) + 1}:${event.op}`;
    if ('worker' in event && (this.#processesByWorker.get(event.worker)?.size ?? 0) > 1) {
      names.worker = `${event.process}/${event.worker}`;
    }
    return names;
  }

  /** After log rotation, an operation may complete in another file. */
  #invokedIn(op: string, process: string, file: number): number {
    if (this.#invoked[file]?.has(op) === true) return file;
    const other = this.#invoked.findIndex((invoked) => invoked.get(op) === process);
    return other === -1 ? file : other;
  }
}
