/** Reads one lock's grants and the coverage gaps from a recording, for `history` and `show`. */
import { UsageError } from '../../../domain/errors.ts';
import type { LockRef } from '../../../domain/lock/lock.ts';
import { coverageOf, type Coverage } from '../../../inspect/recordings/coverage.ts';
import { readRecording } from '../../../inspect/recordings/read-recording.ts';
import { isSameTarget } from '../../../inspect/recordings/recording-format.ts';
import { recordedLock, type RecordedLock } from '../../../inspect/recordings/recorded-holds.ts';

export interface Recorded {
  readonly file: string;
  readonly lock: RecordedLock;
  readonly coverage: Coverage;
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
  const recording = await readRecording(
    file,
    (line) =>
      line.lock === name &&
      (convention === undefined || line.convention === convention) &&
      (target === undefined || isSameTarget(line.target, target)),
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
    recorders: recording.recorders.length,
    damaged: recording.damaged + (recording.cutOff ? 1 : 0),
  };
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

export function recordedJson({ file, coverage, recorders, damaged, lock }: Recorded): object {
  return {
    file,
    from: coverage.whole?.from,
    to: coverage.whole?.to,
    gaps: coverage.gaps,
    recorders,
    damagedLines: damaged,
    anomalies: lock.anomalies,
  };
}
