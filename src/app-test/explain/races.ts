/** The two writes of a race, for the rules that compare them with the lock. */
import type { RecordedRequest } from '../record/trial.ts';
import type { Access } from './accesses.ts';
import type { OrderConflict, Cycle, TrialConflicts } from './cycles.ts';

export type Write = RecordedRequest & { readonly sentMs: number; readonly committedMs: number };

/** One instance wrote without having seen the write of the other. */
export interface Race {
  /** The read that missed `theirs`. Absent if both instances wrote without reading. */
  readonly read: RecordedRequest | undefined;
  /** When the data of that read was current. */
  readonly readMs: number | undefined;
  /** The read came late enough, but its transaction had already begun. */
  readonly bySnapshot: boolean;
  readonly theirs: Write;
  readonly own: Write;
  readonly cycle?: Cycle | undefined;
  /** A race with a lower rank is more likely to have caused a violation. */
  readonly rank: number;
}

const maxRaces = 40;
/** Ranks a race without a cycle after every race with one. */
const halfRank = 100;

/**
 * A broken lock also shows without a cycle, as when both instances send the same payment.
 * @returns the races, with the likeliest first
 */
export function racesIn({ record, graph, cycles, focus }: TrialConflicts): readonly Race[] {
  const raceOf = (
    { kind, first, second, bySnapshot }: OrderConflict,
    own: readonly Access[],
    rank: number,
  ): readonly Race[] => {
    const [theirs, write] = [second.request, own.map(({ request }) => request).find(isWrite)];
    const read = kind === 'missed' ? first.request : undefined;
    const readMs = bySnapshot ? read?.snapshotMs : read?.atMs;
    return isWrite(theirs) && write ? [{ read, readMs, bySnapshot, theirs, own: write, rank }] : [];
  };
  const whole = cycles.slice(0, maxRaces).flatMap((cycle) => {
    const { out, back, rank } = cycle;
    const own = [back.second, ...graph.writesAfter(out.first)];
    return raceOf(out, own, rank).map((race) => ({ ...race, cycle }));
  });
  const matters = (access: Access): boolean => focus.isOpen || focus.has(access);
  const halves = graph.conflicts.flatMap((conflict) => {
    const { kind, first, second, rank } = conflict;
    const endMs = (kind === 'missed' ? second : first).request.committedMs ?? 0;
    if (kind === 'missed') {
      const later = graph
        .writesAfter(first)
        .filter((one) => matters(one) && (one.request.committedMs ?? 0) > endMs);
      return raceOf(conflict, later, halfRank + rank);
    }
    const overlaps = record.requests.some(
      ({ instance, role, arrivedMs }) =>
        instance === second.request.instance && role === 'data' && arrivedMs < endMs,
    );
    return kind === 'overwritten' && overlaps && matters(second)
      ? raceOf({ ...conflict, second: first }, [second], 2 * halfRank + rank)
      : [];
  });
  return [...whole, ...halves.sort((a, b) => a.rank - b.rank).slice(0, maxRaces)];
}

function isWrite(request: RecordedRequest): request is Write {
  return request.writes && request.committedMs !== undefined;
}
