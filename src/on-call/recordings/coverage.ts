/** Computes the periods in which a lock was observed, and the gaps between them. */
import { globMatcher } from '../../base/domain/glob.ts';
import type { RecordedGap, Stretch } from '../../locks/model/lock-history.ts';
import type { Text } from '../../base/domain/text.ts';
import type { RecorderLines, Recording } from './read-recording.ts';

export interface Coverage {
  /** From the first poll of any recorder to the last; undefined if there were none. */
  readonly whole: Stretch | undefined;
  /** The gaps within `whole`. */
  readonly gaps: readonly RecordedGap[];
}

interface Covered {
  readonly fromMs: number;
  readonly toMs: number;
  /** Why the coverage ended. */
  readonly reason: string;
}

/** Combines the coverage of `lock` by all recorders, on any target. */
export function coverageOf(recording: Recording, lock: Text): Coverage {
  const covered = watchersOf(recording, lock)
    .flatMap(coveredBy)
    .sort((a, b) => a.fromMs - b.fromMs);
  const [first] = covered;
  if (first === undefined) return { whole: undefined, gaps: [] };
  const gaps: RecordedGap[] = [];
  let end = first;
  for (const one of covered) {
    if (one.fromMs > end.toMs) {
      const gap = { from: timeOf(end.toMs), to: timeOf(one.fromMs), reason: end.reason };
      const last = gaps.at(-1);
      // A recorder that stays behind reports a gap with every poll.
      if (last?.to !== gap.from || last.reason !== gap.reason) gaps.push(gap);
      else gaps[gaps.length - 1] = { ...last, to: gap.to };
    }
    if (one.toMs > end.toMs) end = one;
  }
  return { whole: { from: timeOf(first.fromMs), to: timeOf(end.toMs) }, gaps };
}

const untracked = 'the server did not report each write to this lock';

/** The periods in which the lock was only polled, so that a short hold left no trace. */
export function polledPeriods(recording: Recording, lock: Text): readonly RecordedGap[] {
  const periods = watchersOf(recording, lock)
    .flatMap((recorder) =>
      recorder.header.targets.flatMap((target) => polledBy(recorder, target, lock)),
    )
    .sort((a, b) => Date.parse(a.from) - Date.parse(b.from));
  const merged: RecordedGap[] = [];
  for (const period of periods) {
    const last = merged.at(-1);
    if (last === undefined || last.to < period.from) merged.push(period);
    else if (last.to < period.to) merged[merged.length - 1] = { ...last, to: period.to };
  }
  return [...excerptPeriod(recording, lock), ...merged];
}

/** Of the time before the oldest whole file, the gaps and the tracking are no longer known. */
function excerptPeriod(recording: Recording, lock: Text): readonly RecordedGap[] {
  const [from] = recording.recorders
    .flatMap(({ locks }) => locks.find((line) => line.lock === lock)?.at ?? [])
    .sort();
  const to = watchersOf(recording, lock)[0]?.firstAt;
  if (recording.hasExcerpt !== true || from === undefined || to === undefined || to <= from)
    return [];
  return [{ from, to, reason: 'of that time, the recording keeps only the last holders' }];
}

function polledBy(
  { tracking, firstAt, lastAt }: RecorderLines,
  target: Text,
  lock: Text,
): readonly RecordedGap[] {
  const lines = tracking.filter((line) => line.target === target);
  if (lines.length === 0) return [{ from: firstAt, to: lastAt, reason: untracked }];
  return lines.flatMap(({ at, prefixes, problem }, index) => {
    if (prefixes.some((prefix) => lock.startsWith(prefix))) return [];
    return [{ from: at, to: lines[index + 1]?.at ?? lastAt, reason: problem ?? untracked }];
  });
}

function watchersOf({ recorders }: Recording, lock: Text): readonly RecorderLines[] {
  return recorders.filter(
    ({ header: { pattern, excerpt } }) =>
      excerpt !== true && (pattern === undefined || globMatcher([pattern], 'exact')(lock)),
  );
}

function coveredBy(recorder: RecorderLines): readonly Covered[] {
  const { firstAt, lastAt, stopped, gaps, dropped } = recorder;
  const ends = stopped ? 'the recorder was stopped' : 'the recorder exited unexpectedly';
  const recorderGaps = [...gaps, ...dropped]
    .map(({ at, lostMs, reason }) => ({
      startMs: Date.parse(at) - lostMs,
      endMs: Date.parse(at),
      reason,
    }))
    .sort((a, b) => a.startMs - b.startMs);
  const covered: Covered[] = [];
  let fromMs = Date.parse(firstAt);
  for (const { startMs, endMs, reason } of recorderGaps) {
    covered.push({ fromMs, toMs: Math.max(fromMs, startMs), reason });
    fromMs = Math.max(fromMs, endMs);
  }
  covered.push({ fromMs, toMs: Math.max(fromMs, Date.parse(lastAt)), reason: ends });
  return covered;
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString();
}
