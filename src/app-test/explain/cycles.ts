/**
 * Finds the cycles of conflicts between two operations. Each conflict requires one of them to come first in
 * a serial order, so two in opposite directions leave no such order.
 */
import { otherInstance, type InstanceName } from '../../chaos/model/app-report.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import type { Reference } from '../verdict/reference.ts';
import { accessesOf, doubts, Overlaps, startupOf, type Access } from './accesses.ts';
import { distances, type Focus } from './focus.ts';
import { mayCancel, readEvidence, type IsUnaffected } from './read-evidence.ts';

/**
 * The operation of `first` must precede that of `second`.
 * - `missed`: `first` is a read that did not see the write `second`
 * - `overwritten`: both write, or try to
 * - `seen`: `second` is a read that saw the write `first`
 */
export interface OrderConflict {
  readonly kind: 'missed' | 'overwritten' | 'seen';
  readonly first: Access;
  readonly second: Access;
  /** The read came late enough, but its transaction had already begun. */
  readonly bySnapshot: boolean;
  /** A conflict with a lower rank is more likely to have caused the violation. */
  readonly rank: number;
}

export interface Cycle {
  /** The conflict from the operation that went wrong to the other operation. */
  readonly out: OrderConflict;
  readonly back: OrderConflict;
  readonly rank: number;
}

export interface TrialConflicts {
  readonly record: TrialRecord;
  readonly graph: ConflictGraph;
  /** The cycles of the graph, with the likeliest first. */
  readonly cycles: readonly Cycle[];
  readonly focus: Focus;
  readonly reference: Reference | undefined;
}

/** The limit for each direction. */
const maxConflicts = 80;
const kindRanks: Readonly<Record<OrderConflict['kind'], number>> = {
  overwritten: 0,
  missed: 0.5,
  seen: 1.5,
};

export class ConflictGraph {
  readonly #focus: Focus;
  readonly #isUnaffected: IsUnaffected;
  readonly #overlaps: Overlaps;
  readonly #startup: ReadonlySet<RecordedRequest>;
  readonly #accesses: Readonly<Record<InstanceName, readonly Access[]>>;
  /** The conflicts by the instance that must come first, with the likeliest first. */
  readonly #conflicts: Readonly<Record<InstanceName, readonly OrderConflict[]>>;

  constructor(record: TrialRecord, focus: Focus, reference: Reference | undefined) {
    this.#isUnaffected = readEvidence(record, reference);
    this.#focus = focus;
    this.#overlaps = new Overlaps(record);
    this.#startup = startupOf(record);
    // Once one instance has the lock, it is past its own start-up, so that of the other races with nothing.
    const lockedMs = Math.min(...record.grants.map(({ fromMs }) => fromMs));
    const matters = (one: Access): boolean =>
      !(one.writes && one.request.atMs > lockedMs && this.#isStartup(one));
    this.#accesses = {
      A: accessesOf(record, 'A').filter(matters),
      B: accessesOf(record, 'B').filter(matters),
    };
    this.#conflicts = { A: this.#conflictsFrom('A'), B: this.#conflictsFrom('B') };
  }

  /** All conflicts, with the likeliest first. */
  get conflicts(): readonly OrderConflict[] {
    return [...this.#conflicts.A, ...this.#conflicts.B].sort(byRank);
  }

  /** The cycles that can explain the violation, with the likeliest first. */
  cycles(): readonly Cycle[] {
    return (['A', 'B'] as const)
      .flatMap((name) =>
        this.#conflicts[name].flatMap((out) =>
          this.#conflicts[otherInstance(name)].flatMap((back) =>
            this.#explains(out, back) ? { out, back, rank: this.#rankOf(out, back) } : [],
          ),
        ),
      )
      .sort((a, b) => a.rank - b.rank);
  }

  meet(a: Access, b: Access): boolean {
    return this.#overlaps.doubt(a, b) !== undefined;
  }

  /** The writes and attempted writes that the same operation sent after an access. */
  writesAfter(access: Access): readonly Access[] {
    return this.after(access).filter(({ writes }) => writes);
  }

  /** Whether the operation of a read later writes data that the other operation also writes. */
  writesShared(read: Access): boolean {
    const theirs = this.#accesses[otherInstance(read.request.instance)];
    return this.writesAfter(read).some((own) =>
      theirs.some((one) => one.writes && this.meet(own, one)),
    );
  }

  /** The accesses that the same operation made after this one. */
  after({ request }: Access): readonly Access[] {
    return this.#accesses[request.instance].filter((one) => one.request.atMs > request.atMs);
  }

  /** The accesses that the same operation made before this one. */
  before({ request }: Access): readonly Access[] {
    return this.#accesses[request.instance].filter((one) => one.request.atMs < request.atMs);
  }

  lastWriteOf(name: InstanceName): Access | undefined {
    return this.#accesses[name].findLast(({ writes }) => writes);
  }

  /** The read directly before a write, if it missed a write of the other operation. */
  staleReadBefore(write: Access): Access | undefined {
    const last = this.before(write).at(-1);
    return this.#conflicts[write.request.instance].find(
      ({ kind, first }) => kind === 'missed' && first.request === last?.request,
    )?.first;
  }

  #isStartup(access: Access): boolean {
    return this.#startup.has(access.request) && !this.#focus.has(access);
  }

  #conflictsFrom(name: InstanceName): readonly OrderConflict[] {
    const found = this.#accesses[name].flatMap((first) =>
      this.#accesses[otherInstance(name)].flatMap((second) => {
        const kind = kindOf(first, second);
        const doubt = kind && this.#doubt(kind, first, second);
        if (kind === undefined || doubt === undefined) return [];
        const bySnapshot = kind === 'missed' && first.request.atMs > visibleMs(second.request);
        const write = kind === 'missed' ? second : first;
        const rank =
          this.#focus.distance(write) +
          doubt +
          (this.#isStartup(first) ? distances.unrelated : 0) +
          (bySnapshot ? snapshotRank(first.request) : 0) +
          (this.#focus.isChangedBy(write) ? 0 : 0.75);
        return { kind, first, second, bySnapshot, rank };
      }),
    );
    return found.sort(byRank).slice(0, maxConflicts);
  }

  /** @returns undefined if the accesses use different data, or if the write does not change what the read returns */
  #doubt(kind: OrderConflict['kind'], first: Access, second: Access): number | undefined {
    const doubt = this.#overlaps.doubt(first, second);
    if (doubt === undefined || kind === 'overwritten') return doubt;
    const [read, write, position] = kind === 'missed' ? [first, second, 1] : [second, first, 0];
    if (!this.#isUnaffected(read, write, position)) return doubt;
    // A serial run shows only the final data, so it cannot rule out a write that its operation later undoes.
    if (!this.#accesses[write.request.instance].some((one) => mayCancel(write, one)))
      return undefined;
    return doubt + (doubt === doubts.sameRow ? distances.consequence : 2 * distances.unrelated);
  }

  #explains(out: OrderConflict, back: OrderConflict): boolean {
    const focus = this.#focus;
    if (out.kind === 'overwritten')
      return areMixed(out, back) && (focus.has(out.first) || focus.has(back.first));
    if (out.kind !== 'missed') return false;
    // Two writes of one row wait for each other, and form a cycle of their own if they cause the bug.
    if (back.kind === 'missed' && this.#overlaps.doubt(out.second, back.second) === doubts.sameRow)
      return false;
    // A write depends only on what its operation has read before.
    if (back.kind !== 'seen' && back.second.request.atMs < out.first.request.atMs) return false;
    return (
      focus.isOpen ||
      [out.second, ...this.writesAfter(out.first)].some((one) => focus.has(one)) ||
      isRefusedDuplicate({ out, back })
    );
  }

  #rankOfRead({ object, request }: Access, own: Access): number {
    // A read after the operation's own insert is bookkeeping, as in a history table, and not a check.
    const followsInsert = this.#accesses[request.instance].some(
      (one) => one.use === 'insert' && one.object === object && one.request.atMs < request.atMs,
    );
    // An update cannot take its old values from a read that found no row.
    const isEmpty = own.use === 'update' && request.reply?.status === 'rejected';
    return (followsInsert ? 2 * distances.unrelated : 0) + (isEmpty ? 1 : 0);
  }

  /** Whether the read before this write was of another table in which the operation had already lost an update. */
  #followsDamage(own: Access): boolean {
    const last = this.before(own).at(-1);
    if (last === undefined || last.writes || last.object === own.object) return false;
    return this.#conflicts[otherInstance(own.request.instance)].some(
      ({ kind, second }) =>
        kind === 'overwritten' &&
        second.object === last.object &&
        second.request.atMs < last.request.atMs &&
        this.#focus.distance(second) === distances.contested,
    );
  }

  #rankOf(out: OrderConflict, back: OrderConflict): number {
    const { first: read, second: theirs } = out;
    const own = back.second;
    const isReadAgain = this.#conflicts[theirs.request.instance].some(
      ({ kind, first, second }) =>
        kind === 'seen' &&
        first === theirs &&
        second.request.atMs < own.request.atMs &&
        !out.bySnapshot,
    );
    const penalties = [
      out.kind === 'missed' ? 0 : distances.unrelated,
      isReadAgain ? 1.5 : 0,
      this.meet(read, own) ? 0 : 1,
      this.#rankOfRead(read, own),
      Number(this.#followsDamage(own)) / 8,
      back.kind === 'seen' && mayBeHidden(back) ? distances.unrelated : 0,
      back.first === theirs || back.kind === 'missed' ? 0 : 0.25,
      visibleMs(own.request) > visibleMs(theirs.request) ? 0 : 0.25,
    ];
    return penalties.reduce(
      (sum, one) => sum + one,
      out.rank + back.rank / 4 + kindRanks[back.kind],
    );
  }
}

/** Whether each operation overwrote a write of the other without reading it. */
function areMixed(out: OrderConflict, back: OrderConflict): boolean {
  const areTwo =
    out.first.request !== back.second.request || out.second.request !== back.first.request;
  const areBlind = [out.first, out.second, back.first, back.second].every(
    ({ use, relative }) => use !== 'insert' && relative !== true,
  );
  return back.kind === 'overwritten' && areTwo && areBlind;
}

/** Whether both operations inserted the row that one had searched for, and the database refused the second insert. */
export function isRefusedDuplicate({
  out,
  back: { second: own },
}: Pick<Cycle, 'out' | 'back'>): boolean {
  const areInserts = [out.second, own].every(
    ({ use, object }) => use === 'insert' && object === out.first.object,
  );
  return out.kind === 'missed' && areInserts && own.request.reply?.status === 'rejected';
}

/** Whether the read has a snapshot from before the write. */
function mayBeHidden({ first, second: { request, locks } }: OrderConflict): boolean {
  const isOlder = (request.snapshotMs ?? Infinity) < visibleMs(first.request);
  return isOlder && locks === undefined && request.readsLatest === false;
}

/** A setting of the server can make a transaction keep its snapshot, although no request shows that. */
function snapshotRank({ readsLatest }: RecordedRequest): number {
  return readsLatest === true ? distances.unrelated : 1.25;
}

/** If two conflicts have the same rank, the later read comes first, because the operation acted on it. */
function byRank(a: OrderConflict, b: OrderConflict): number {
  return a.rank - b.rank || b.first.request.atMs - a.first.request.atMs;
}

/** When a write became visible, or when it was tried. */
function visibleMs({ committedMs, atMs }: RecordedRequest): number {
  return committedMs ?? atMs;
}

function kindOf(first: Access, second: Access): OrderConflict['kind'] | undefined {
  const [earlier, later] = [first.request, second.request];
  if (!first.writes) return second.writes && misses(first, later) ? 'missed' : undefined;
  if (!second.writes) return (earlier.committedMs ?? Infinity) < later.atMs ? 'seen' : undefined;
  // The deletion of a missing key has no effect, but it counts, because deleting too early can be the bug.
  const counts = earlier.committedMs !== undefined || earlier.sql === undefined;
  return counts && visibleMs(earlier) < visibleMs(later) ? 'overwritten' : undefined;
}

function misses({ request, locks }: Access, write: RecordedRequest): boolean {
  const { atMs, snapshotMs = atMs } = request;
  const readMs = locks === undefined ? Math.min(snapshotMs, atMs) : atMs;
  return readMs < (write.committedMs ?? -Infinity);
}
