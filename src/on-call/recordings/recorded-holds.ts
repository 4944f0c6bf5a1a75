/** Converts each recorder's lines into holds, and merges holds that several recorders saw. */
import { groupBy } from '../../base/domain/group-by.ts';
import type { FencingToken } from '../../locks/model/fence.ts';
import type { ConventionId } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Ended } from '../watch/grant-track.ts';
import { nearEndShare } from '../watch/lease-track.ts';
import type { RecorderLines, Recording } from './read-recording.ts';
import { isSameTarget } from '../../locks/lineage.ts';
import { recordedKey } from './recording-format.ts';
import type { RecordedLockLine } from './recording-schema.ts';

/** The renewal of a grant with the least TTL remaining. */
export interface LowestTtl {
  readonly at: string;
  readonly ttlMs: number;
  /** The TTL after the renewal, which approximates the lease length. */
  readonly fullMs: number;
  /** Less than a third of the lease remained, leaving little time to detect failed renewals. */
  readonly late: boolean;
}

export interface RecordedHold {
  readonly target: Text;
  readonly lock: Text;
  readonly convention: ConventionId;
  readonly owner: Text;
  readonly fence: FencingToken | undefined;
  /** First poll that saw it, RFC 3339. */
  readonly seenAt: string;
  /** True if granted between two polls, false if already held when the recorder started. */
  readonly sawGrant: boolean;
  /** The lock was written since the previous hold, but no holder was read. */
  readonly afterMissed?: true;
  /** The first poll at which the hold was gone, and how it ended. */
  readonly end:
    | {
        readonly at: string;
        readonly how: Ended;
        readonly by: EndedBy;
        readonly expired?: true;
        readonly afterGap?: true;
      }
    | undefined;
  /** The hold was observed until this time without ending. */
  readonly watchedUntil: string;
  readonly lowest: LowestTtl | undefined;
}

/** What the poll found instead: no holder, another owner, or the same owner again. */
export type EndedBy = 'freed' | 'handed-over' | 'retaken' | 'rewritten';

/** A token that decreased, was reused by another owner, or jumped. */
export type RecordedAnomaly = Extract<
  RecordedLockLine,
  { readonly kind: 'fence-fell' | 'fence-repeated' | 'fence-jumped' }
>;

export interface RecordedLock {
  /** In the order in which they were first seen. */
  readonly holds: readonly RecordedHold[];
  readonly anomalies: readonly RecordedAnomaly[];
}

/** Merges all recorders' observations of the selected locks. */
export function recordedLock(recording: Recording): RecordedLock {
  let holds: readonly RecordedHold[] = [];
  const anomalies: RecordedAnomaly[] = [];
  for (const recorder of recording.recorders) {
    holds = join(holds, holdsOf(recorder), recorder.firstAt);
    for (const line of recorder.locks) if (isAnomaly(line)) anomalies.push(line);
  }
  return { holds, anomalies: distinct(anomalies) };
}

function isAnomaly(line: RecordedLockLine): line is RecordedAnomaly {
  return 'oldFence' in line && line.kind.startsWith('fence-');
}

/** Keeps the earliest report of an anomaly that several recorders saw. */
function distinct(anomalies: readonly RecordedAnomaly[]): readonly RecordedAnomaly[] {
  const first = new Map<string, RecordedAnomaly>();
  for (const one of [...anomalies].sort((a, b) => compareTimes(a.at, b.at))) {
    const { kind, target, convention, lock, oldFence, fence, oldOwner, owner } = one;
    const key = [kind, target, convention, lock, oldFence, fence, oldOwner, owner].join('\n');
    if (!first.has(key)) first.set(key, one);
  }
  return [...first.values()];
}

type Renewal = Extract<RecordedLockLine, { readonly kind: 'renewed' }>;
type OpenHold = { -readonly [Key in keyof RecordedHold]: RecordedHold[Key] };

/** The holds of one recorder, in the order of its lines. */
class Holds {
  readonly all: OpenHold[] = [];
  /** By lock, oldest first. Several holders may share a lock, and also an owner value. */
  readonly #open = new Map<string, OpenHold[]>();
  readonly #missed = new Set<Text>();
  readonly #lastAt: string;

  constructor(lastAt: string) {
    this.#lastAt = lastAt;
  }

  begin(line: RecordedLockLine, owner: Text, fence: FencingToken | undefined): void {
    const { target, lock, convention, at } = line;
    const hold: OpenHold = {
      target,
      lock,
      convention,
      owner,
      fence,
      seenAt: at,
      sawGrant: line.kind !== 'seen' && !line.afterGap,
      ...(this.#missed.delete(target) && { afterMissed: true }),
      end: undefined,
      watchedUntil: this.#lastAt,
      lowest: undefined,
    };
    this.#open.set(recordedKey(line), [...this.#holding(line), hold]);
    this.all.push(hold);
  }

  end(line: RecordedLockLine, owner: Text, how: Ended, by: EndedBy): void {
    const holding = this.#holding(line);
    const fence = 'oldFence' in line ? line.oldFence : undefined;
    const sameToken = holding.filter((one) => fence !== undefined && one.fence === fence);
    // A holder may have changed its value, and its token may have been read only after its grant.
    const hold =
      sameToken.findLast((one) => one.owner === owner) ??
      holding.find((one) => one.owner === owner && one.fence === undefined) ??
      holding.findLast((one) => one.owner === owner) ??
      sameToken.at(-1);
    if (hold === undefined) return;
    hold.fence ??= fence;
    const hasExpired = 'expired' in line && line.expired === true;
    hold.end = {
      at: line.at,
      how,
      by,
      ...(hasExpired && { expired: true }),
      ...(line.afterGap && { afterGap: true }),
    };
    hold.watchedUntil = line.at;
    this.#open.set(
      recordedKey(line),
      holding.filter((one) => one !== hold),
    );
  }

  #holding(line: RecordedLockLine): readonly OpenHold[] {
    return this.#open.get(recordedKey(line)) ?? [];
  }

  missed({ target }: RecordedLockLine): void {
    this.#missed.add(target);
  }

  /** Ignores shared locks, where the record's lease belongs to no single holder. */
  renewed(line: Renewal): void {
    const [hold, ...others] = this.#holding(line);
    if (hold === undefined || others.length > 0) return;
    if (hold.lowest === undefined || line.lowestTtlMs < hold.lowest.ttlMs) {
      hold.lowest = lowestOf(line);
    }
  }
}

function lowestOf({ at, lowestTtlMs, ttlMs }: Renewal): LowestTtl {
  return { at, ttlMs: lowestTtlMs, fullMs: ttlMs, late: lowestTtlMs < ttlMs * nearEndShare };
}

function holdsOf({ locks, lastAt }: RecorderLines): readonly RecordedHold[] {
  const holds = new Holds(lastAt);
  for (const line of locks) {
    // Skipped tokens are evident from the holds themselves.
    if (line.kind === 'missed' && line.tokens === undefined) holds.missed(line);
    else if (line.kind === 'renewed') holds.renewed(line);
    else addLine(holds, line);
  }
  return holds.all;
}

function addLine(holds: Holds, line: RecordedLockLine): void {
  if (line.kind === 'retaken' || line.kind === 'rewritten') {
    holds.end(line, line.owner, 'unknown', line.kind);
  }
  if (line.kind === 'rewritten') holds.begin(line, line.owner, undefined);
  if (line.kind === 'handed-over' || line.kind === 'freed') {
    holds.end(line, line.oldOwner, line.ended, line.kind);
  }
  if (line.kind === 'seen') {
    // The line has only the first holder's token.
    for (const [at, owner] of line.owners.entries())
      holds.begin(line, owner, at === 0 ? line.fence : undefined);
  }
  if (line.kind === 'taken' || line.kind === 'retaken' || line.kind === 'handed-over') {
    holds.begin(line, line.owner, line.fence);
  }
}

/**
 * Adds the holds of one recorder, in time order. Each is merged with at most one hold of the other
 * recorders, using the earlier start and the earlier end.
 */
function join(
  others: readonly RecordedHold[],
  own: readonly RecordedHold[],
  startedAt: string,
): RecordedHold[] {
  const all = new Set(others);
  const newestFirst = groupBy(others.toReversed(), ({ owner }) => owner);
  for (const hold of own) {
    const candidates = newestFirst.get(hold.owner) ?? [];
    candidates.length = candidates.findLastIndex((one) => !endedBefore(one, hold)) + 1;
    const at = candidates.findLastIndex(
      (one) => isSame(one, hold) && !isLater(hold, one, startedAt),
    );
    const [found] = at < 0 ? [] : candidates.splice(at, 1);
    if (found !== undefined) all.delete(found);
    all.add(found === undefined ? hold : joined(found, hold));
  }
  return [...all].sort((a, b) => compareTimes(a.seenAt, b.seenAt));
}

function isSame(a: RecordedHold, b: RecordedHold): boolean {
  if (!isSameTarget(a.target, b.target) || a.convention !== b.convention || a.lock !== b.lock)
    return false;
  if (a.fence !== undefined && b.fence !== undefined) {
    // After a counter reset, one owner can receive the same token again.
    return a.fence === b.fence && !endedBefore(a, b) && !endedBefore(b, a);
  }
  // Without a token, compare times, because one owner may have held the lock twice.
  return meets(a, b) && meets(b, a);
}

/** A recorder that started after the last sight of `other` saw the lock without this holder. */
function isLater(hold: RecordedHold, other: RecordedHold, startedAt: string): boolean {
  return hold.sawGrant && other.watchedUntil < startedAt && startedAt <= hold.seenAt;
}

function endedBefore(a: RecordedHold, b: RecordedHold): boolean {
  return a.end !== undefined && a.end.at < b.seenAt;
}

/** The allowed gap between a killed recorder's last line and its successor's first. */
const restartMs = 60_000;

function meets(a: RecordedHold, b: RecordedHold): boolean {
  const slackMs = b.end === undefined ? restartMs : 0;
  return Date.parse(a.seenAt) <= Date.parse(b.watchedUntil) + slackMs;
}

function joined(a: RecordedHold, b: RecordedHold): RecordedHold {
  const [first, second] = a.seenAt <= b.seenAt ? [a, b] : [b, a];
  const ends = [a.end, b.end].filter((end) => end !== undefined);
  const lowest = [a.lowest, b.lowest].filter((one) => one !== undefined);
  return {
    ...first,
    fence: first.fence ?? second.fence,
    sawGrant: first.sawGrant || (second.sawGrant && first.seenAt === second.seenAt),
    end: ends.sort((x, y) => compareTimes(x.at, y.at))[0],
    watchedUntil: a.watchedUntil > b.watchedUntil ? a.watchedUntil : b.watchedUntil,
    lowest: lowest.sort((x, y) => x.ttlMs - y.ttlMs)[0],
  };
}

function compareTimes(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
