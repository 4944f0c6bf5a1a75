/**
 * Finds the grants that last longer than the operator says a healthy one can. An equal owner value
 * does not show that, because the owner may have taken the lock again.
 */
import pLimit from 'p-limit';
import { formatDuration } from '../../base/domain/duration.ts';
import { expectedError } from '../../base/domain/errors.ts';
import { isElection, queueSymptoms, warning, withNotes } from '../../locks/model/diagnosis.ts';
import {
  mayBeData,
  type LockDetail,
  type LockRef,
  type LockSnapshot,
} from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import { sleep } from '../../base/domain/waiting.ts';
import { everyLock, type Backend, type TrackingStatus } from '../../locks/backend.ts';
import { valueOf } from '../../base/domain/known.ts';
import { holderDocument } from '../../locks/conventions/holder-document.ts';
import { measuredHoldMs, rowAgeMs } from './age.ts';
import { grantOf, recordReread, recordRise, type Subject } from './observe.ts';
import { serverToken } from '../../locks/model/lock-now.ts';
import { timesOf, rangeWord } from '../../locks/model/times.ts';

const inspectionsInFlight = 4;

export interface HoldLimit {
  readonly maxHoldMs: number;
  /** The operator has said which records are locks, with `--pattern` or `--convention`. */
  readonly areLocksNamed: boolean;
}

export function hasHoldLimit(lock: LockSnapshot): boolean {
  const [holder] = valueOf(lock.holders) ?? [];
  if (holder !== undefined && holderDocument(holder.owner)?.holders === 0) return false;
  return (lock.state === 'held' || lock.state === 'no-ttl') && !isElection(lock);
}

/** For a hold that has been measured, or that a row states. Any but the first is observed too. */
export function withStoredExcess(lock: LockSnapshot, limit: HoldLimit): LockSnapshot {
  const { maxHoldMs } = limit;
  if (!hasHoldLimit(lock)) return lock;
  if ((measuredHoldMs(lock) ?? 0) > maxHoldMs)
    return withExcess(
      lock,
      limit,
      `held for ${rangeWord(timesOf(lock).held)}, which exceeds --max-hold`,
    );
  const statedMs = rowAgeMs(lock) ?? 0;
  const text = `its timestamp is ${formatDuration(statedMs)} old, which exceeds --max-hold if the clocks agree`;
  return statedMs > maxHoldMs ? withNotes(lock, [warning('may-exceed-max-hold', text)]) : lock;
}

/** Whether the length of the hold is known without an observation. */
function isTimed(lock: LockSnapshot): boolean {
  return (lock.ageSource === 'server' ? lock : lock.recorded?.grant)?.heldForMs.kind === 'known';
}

/** Whether only an observation can show that it exceeds the limit. */
export function isUntimed(lock: LockSnapshot): boolean {
  const isOver = lock.notes.some(({ code }) => code === 'over-max-hold');
  return hasHoldLimit(lock) && !isTimed(lock) && !isOver;
}

/** Application data may stay for any time, so only a certain lock gets the proof. */
function withExcess(lock: LockSnapshot, { areLocksNamed }: HoldLimit, text: string): LockSnapshot {
  const isCertain = areLocksNamed || !mayBeData(lock);
  return withNotes(lock, [warning(isCertain ? 'over-max-hold' : 'may-exceed-max-hold', text)]);
}

/** Waits for `maxHoldMs`, and adds a note to each lock whose listed grant has lasted throughout. */
export async function observeHolds(
  subjects: readonly Subject[],
  backend: Backend,
  limit: HoldLimit,
  signal: AbortSignal,
): Promise<void> {
  const { maxHoldMs } = limit;
  const end = new AbortController();
  try {
    const before = await unchanged(subjects, backend, signal);
    if (before.size === 0) return;
    const tokenless = [...before.values()].filter((lock) => serverToken(lock) === undefined);
    const finish = await trackWrites(tokenless, backend, AbortSignal.any([signal, end.signal]));
    await sleep(maxHoldMs, signal);
    const after = await unchanged([...before.keys()], backend, signal);
    const unwritten = await finish();
    for (const [subject, lock] of after) {
      const earlier = before.get(subject);
      const isUnwritten = serverToken(lock) !== undefined || unwritten.has(lock.ref.name);
      const isSameGrant = isUnwritten
        ? !mayBeRetaken(earlier, lock)
        : hasAged(earlier, lock, maxHoldMs);
      if (!isSameGrant) continue;
      const text = `seen to be held without a break for over ${formatDuration(maxHoldMs)} (--max-hold)`;
      subject.lock = withExcess(subject.lock, limit, text);
    }
  } finally {
    end.abort();
  }
}

/** A new grant writes a new time into its row. The error of the client's clock is the same in both reads. */
function hasAged(before: LockSnapshot | undefined, after: LockSnapshot, byMs: number): boolean {
  return (rowAgeMs(after) ?? 0) - ((before && rowAgeMs(before)) ?? Infinity) >= byMs;
}

/** A permanent record keeps its token if clients take and free it by rewriting its value. */
function mayBeRetaken(before: LockSnapshot | undefined, after: LockSnapshot): boolean {
  return after.lease.kind === 'never' && before?.identity?.expect !== after.identity?.expect;
}

async function unchanged(
  subjects: readonly Subject[],
  backend: Backend,
  signal: AbortSignal,
): Promise<ReadonlyMap<Subject, LockDetail>> {
  const details = new Map<Subject, LockDetail>();
  const limit = pLimit(inspectionsInFlight);
  const read = async (subject: Subject): Promise<void> => {
    const { lock } = subject;
    const sentAtMs = performance.now();
    const now = await backend.inspect(lock.ref, signal).catch(expectedError);
    if (now instanceof Error) subject.undecided = 'failed';
    else if (now === undefined || now.state === 'free') subject.isGone = true;
    else if (grantOf(now) === grantOf(lock)) {
      details.set(subject, now);
      recordReread(subject, now, sentAtMs);
    } else if (!recordRise(subject, now)) {
      subject.hasMoved = true;
      subject.lock = {
        ...lock,
        notes: lock.notes.filter(({ code }) => !queueSymptoms.includes(code)),
      };
    }
  };
  await Promise.all(subjects.map((subject) => limit(read, subject)));
  return details;
}

/** The result returns the locks that were tracked without a gap, and never written. */
async function trackWrites(
  all: readonly LockDetail[],
  backend: Backend,
  signal: AbortSignal,
): Promise<() => Promise<ReadonlySet<Text>>> {
  // Any other lock may change hands without a write to the key that has its name.
  const locks = all.filter(({ key, ref, mode }) => key === ref.name && mode === 'exclusive');
  const quiet = new Set<Text>();
  if ('unsupported' in backend.follow || locks.length === 0) return () => Promise.resolve(quiet);
  const follower = backend.follow({ ...everyLock, lockPatterns: [] });
  const refs = locks.map(({ ref }) => ref);
  let prefixes: readonly Text[] = [];
  const lost = (): void => {
    quiet.clear();
  };
  const events = {
    lost,
    touched: ({ name }: LockRef) => quiet.delete(name),
    tracking: (status: TrackingStatus) => {
      ({ prefixes } = status);
      lost();
    },
  };
  follower.listed?.(locks);
  await follower.listen(events, signal).catch(expectedError);
  for (const { name } of refs) if (prefixes.some((one) => name.startsWith(one))) quiet.add(name);
  return async () => {
    // A reread waits for the reports of all earlier writes.
    if ((await follower.reread(refs, signal).catch(expectedError)) instanceof Error) lost();
    return quiet;
  };
}
