/** Reads one lock's grants and the coverage gaps from a recording, for `history` and `show`. */
import { UsageError } from '../../../domain/errors.ts';
import type { LockRef } from '../../../domain/lock/lock.ts';
import type { MissedChange, RecordedGap } from '../../../domain/lock/lock-history.ts';
import { missedSentence } from '../../../inspect/watch/change-words.ts';
import { coverageOf, polledPeriods, type Coverage } from '../../../inspect/recordings/coverage.ts';
import { readRecording, type Recording } from '../../../inspect/recordings/read-recording.ts';
import { isSameTarget } from '../../../inspect/recordings/recording-format.ts';
import { recordedLock, type RecordedLock } from '../../../inspect/recordings/recorded-holds.ts';

export interface Recorded {
  readonly file: string;
  readonly lock: RecordedLock;
  readonly coverage: Coverage;
  readonly polled: readonly RecordedGap[];
  readonly missed: readonly MissedChange[];
  readonly targets: readonly string[];
  readonly recorders: number;
  readonly damaged: number;
}

/**
 * Reads the lock's entries from `file`.
 * @param target the display URL, compared without its account; undefined matches all targets
 * @throws {UsageError} `empty-recording`, and as `readRecording`
 */
export async function recordedFrom(
  file: string,
  { name, convention }: LockRef,
  target: string | undefined,
): Promise<Recorded> {
  const isWanted = (one: string): boolean => target === undefined || isSameTarget(one, target);
  const recording = await readRecording(
    file,
    (line) =>
      line.lock === name &&
      (convention === undefined || line.convention === convention || line.kind === 'missed') &&
      isWanted(line.target),
  );
  if (recording.recorders.length === 0 && recording.damaged === 0 && !recording.cutOff) {
    throw new UsageError(`the recording "${file}" is empty`, {
      code: 'empty-recording',
      hint: 'create a recording with `fencepost watch --record FILE`',
    });
  }
  return {
    file,
    lock: recordedLock(recording),
    coverage: coverageOf(recording, name),
    polled: polledPeriods(recording, name, isWanted),
    missed: missedIn(recording),
    targets: recording.recorders.flatMap(({ header }) => header.targets),
    recorders: recording.recorders.length,
    damaged: recording.damaged + (recording.cutOff ? 1 : 0),
  };
}

function missedIn({ recorders }: Recording): readonly MissedChange[] {
  return recorders
    .flatMap(({ locks }) => locks.filter((line) => line.kind === 'missed'))
    .map(({ at, writes, tokens }) => ({
      at,
      text: missedSentence({ writes, tokens }),
      writes,
      tokens,
    }))
    .sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
}

/** Describes what may be missing from the recorded period. */
export function missedSentences({ polled, missed }: Recorded): readonly string[] {
  const last = missed.at(-1);
  const changes = `${missed.length} change${missed.length === 1 ? '' : 's'}`;
  return [
    ...polled.map(
      ({ from, to, reason }) => `short holds may be missing from ${from} to ${to}: ${reason}`,
    ),
    ...(last === undefined
      ? []
      : [`a holder may have been missed in ${changes}, last at ${last.at}`]),
  ];
}

/** Describes the recorded period, its gaps and any unreadable lines. */
export function recordedSentences({ coverage, recorders, damaged }: Recorded): readonly string[] {
  const { whole, gaps } = coverage;
  if (whole === undefined) return ['the recording does not include this lock'];
  const by = recorders === 1 ? '' : ` by ${recorders} recorders`;
  return [
    `recorded from ${whole.from} to ${whole.to}${by}`,
    ...gaps.map(({ from, to, reason }) => `not recorded from ${from} to ${to}: ${reason}`),
    ...(damaged === 0
      ? []
      : [`${damaged} line${damaged === 1 ? '' : 's'} of the recording could not be read`]),
  ];
}

export function recordedJson({
  file,
  coverage,
  recorders,
  damaged,
  lock,
  polled,
  missed,
}: Recorded): object {
  return {
    file,
    from: coverage.whole?.from,
    to: coverage.whole?.to,
    gaps: coverage.gaps,
    polled,
    missed,
    recorders,
    damagedLines: damaged,
    anomalies: lock.anomalies,
  };
}
