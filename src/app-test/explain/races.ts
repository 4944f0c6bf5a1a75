/** Finds the requests of two instances that conflict. */
import { otherInstance, type InstanceName } from '../../domain/run/app-report.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';

export type Write = RecordedRequest & { readonly sentMs: number; readonly committedMs: number };

/** One instance wrote without having seen the write of the other. */
export interface Race {
  /** The read that missed `theirs`. Absent if both instances wrote without reading. */
  readonly read: RecordedRequest | undefined;
  /** The read came late enough, but its transaction had already begun. */
  readonly bySnapshot: boolean;
  readonly theirs: Write;
  readonly own: Write;
  /** Lower is more likely to have caused a violation. */
  readonly rank: number;
}

/** Bounds the search. The first requests of a batch show what the others would. */
const maxRequests = 150;

export function findRaces({ requests }: TrialRecord): readonly Race[] {
  const dataOf = (name: InstanceName): readonly RecordedRequest[] =>
    requests
      .filter(({ instance, role, rerun }) => instance === name && role === 'data' && rerun !== true)
      .filter(({ apparentLock, sentMs }) => sentMs !== undefined && apparentLock === undefined)
      .slice(0, maxRequests);
  return (['A', 'B'] as const).flatMap((name) => {
    const [own, other] = [dataOf(name), dataOf(otherInstance(name))];
    return other.filter(isWrite).flatMap((theirs) => raceWith(theirs, own, other) ?? []);
  });
}

function isWrite(request: RecordedRequest): request is Write {
  return request.writes && request.committedMs !== undefined;
}

/** Values are not recorded, so this compares tables and masked keys. */
function conflicts(a: RecordedRequest, b: RecordedRequest): boolean {
  if (a.channel !== b.channel) return false;
  const isUnknown = a.objects.length === 0 || b.objects.length === 0;
  return isUnknown || a.objects.some((name) => b.objects.includes(name));
}

function raceWith(
  theirs: Write,
  requests: readonly RecordedRequest[],
  others: readonly RecordedRequest[],
): Race | undefined {
  const writes = requests.filter(isWrite);
  const later = writes.filter(({ committedMs }) => committedMs > theirs.committedMs);
  const own = later.findLast((write) => conflicts(write, theirs)) ?? later[0];
  const reads = requests.filter((one) => !one.writes && conflicts(one, theirs));
  const isStale = ({ atMs }: RecordedRequest): boolean => atMs < theirs.committedMs;
  const race = { theirs, bySnapshot: false };
  if (own === undefined) {
    // It read between two writes of the other, and had finished before the second.
    const read = reads.findLast((one) =>
      others.some((first) => isWrite(first) && first.atMs < one.atMs),
    );
    const write = writes.find(({ sentMs }) => sentMs > (read?.atMs ?? Infinity));
    return write && { ...race, read, own: write, rank: 3 };
  }
  const earlier = reads.filter(({ atMs }) => atMs < own.sentMs);
  const last = earlier.at(-1);
  if (last !== undefined && isStale(last)) return { ...race, read: last, own, rank: 0 };
  if ((last?.snapshotMs ?? Infinity) < theirs.committedMs)
    return { ...race, read: last, own, bySnapshot: true, rank: 1 };
  const read = earlier.findLast(isStale);
  if (read !== undefined) return { ...race, read, own, rank: 2 };
  const overlaps = requests.some(({ arrivedMs }) => arrivedMs < theirs.committedMs);
  return overlaps && conflicts(own, theirs) ? { ...race, read, own, rank: 4 } : undefined;
}
