/** Reads one lock's grants and the coverage gaps from a recording, for `history` and `show`. */
import { InputFileError, UsageError } from '../../../base/domain/errors.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import type { MissedChange, RecordedGap } from '../../../locks/model/lock-history.ts';
import { missedSentence } from '../../watch/change-words.ts';
import { coverageOf, polledPeriods, type Coverage } from '../../recordings/coverage.ts';
import { readRecording, type Recording } from '../../recordings/read-recording.ts';
import { ofCluster } from '../../recordings/of-cluster.ts';
import type { Backend } from '../../../locks/backend.ts';
import { identifyCluster, type ClusterIdentity } from '../../../locks/lineage.ts';
import { recordedLock, type RecordedLock } from '../../recordings/recorded-holds.ts';
import type { OpenedTarget, TargetOptions } from '../../../cli/target-options.ts';

export interface Recorded {
  readonly file: string;
  readonly lock: RecordedLock;
  readonly coverage: Coverage;
  readonly polled: readonly RecordedGap[];
  readonly missed: readonly MissedChange[];
  readonly targets: readonly string[];
  readonly recorders: number;
  readonly damaged: number;
  /** Why the recording may not be of the target. */
  readonly doubt: string | undefined;
}

/**
 * Reads the lock's entries from `file`.
 * @param backend undefined matches all targets
 * @throws {UsageError} `empty-recording`, and as `readRecording`
 */
export async function recordedFrom(
  file: string,
  { name, convention }: LockRef,
  backend: Backend | undefined,
  signal: AbortSignal,
): Promise<Recorded> {
  const all = await readRecording(
    file,
    (line) => convention === undefined || line.convention === convention || line.kind === 'missed',
    name,
  );
  if (all.recorders.length === 0 && all.damaged === 0 && !all.cutOff) {
    throw new UsageError(`the recording "${file}" is empty`, {
      code: 'empty-recording',
      hint: 'create a recording with `fencepost watch --record FILE`',
    });
  }
  const cluster = backend && (await identifyCluster(backend, signal));
  const recording = cluster === undefined ? all : ofCluster(all, cluster, true);
  return {
    file,
    doubt: cluster && doubtAbout(all, recording, cluster),
    lock: recordedLock(recording),
    coverage: coverageOf(recording, name),
    polled: polledPeriods(recording, name),
    missed: missedIn(recording),
    targets: recording.recorders.flatMap(({ header }) => header.targets),
    recorders: recording.recorders.length,
    damaged: recording.damaged + (recording.cutOff ? 1 : 0),
  };
}

/** Reads the recording of the flag or the context. The error of a context's recording is returned. */
export async function namedRecording(
  opened: OpenedTarget | undefined,
  ref: LockRef,
  { recording }: TargetOptions,
  signal: AbortSignal,
): Promise<Recorded | Error | undefined> {
  const file = recording ?? opened?.context?.recording;
  if (file === undefined) return undefined;
  try {
    return await recordedFrom(file, ref, opened?.backend, signal);
  } catch (error) {
    const isOfFile = error instanceof UsageError || error instanceof InputFileError;
    if (isOfFile && recording === undefined) return error;
    throw error;
  }
}

function doubtAbout(all: Recording, used: Recording, cluster: ClusterIdentity): string | undefined {
  if (used.recorders.length === 0 && all.recorders.length > 0) {
    const targets = new Set(all.recorders.flatMap(({ header }) => header.targets));
    return `the recording is not used: nothing shows that ${[...targets].join(' or ')} is this cluster`;
  }
  if (ofCluster(all, cluster).recorders.length === used.recorders.length) return undefined;
  return 'the server at this address had another ID in the recording: it has restarted, or it is another cluster';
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

/** Even with tracking, Redis reports a pipelined unlock and lock as one write, like a renewal. */
function uncertainHolds({ lock, coverage }: Pick<Recorded, 'lock' | 'coverage'>): number {
  return lock.holds.filter(
    ({ fence, lowest, seenAt, watchedUntil }) =>
      fence === undefined &&
      (lowest !== undefined || coverage.gaps.some(({ to }) => seenAt < to && to < watchedUntil)),
  ).length;
}

/** Describes what may be missing from the recorded period. */
export function missedSentences(recorded: Recorded): readonly string[] {
  const { polled, missed } = recorded;
  const uncertain = uncertainHolds(recorded);
  const last = missed.at(-1);
  const changes = `${missed.length} change${missed.length === 1 ? '' : 's'}`;
  return [
    ...polled.map(
      ({ from, to, reason }) => `short holds may be missing from ${from} to ${to}: ${reason}`,
    ),
    ...(last === undefined
      ? []
      : [`a holder may have been missed in ${changes}, last at ${last.at}`]),
    ...(uncertain === 0
      ? []
      : [
          `during ${uncertain} hold${uncertain === 1 ? '' : 's'}, the lock may have been released and taken again by the same owner: without a fencing token, a renewal or a gap can hide that`,
        ]),
  ];
}

/** Describes the recorded period, its gaps and any unreadable lines. */
export function recordedSentences({
  coverage,
  recorders,
  damaged,
  doubt,
}: Recorded): readonly string[] {
  const { whole, gaps } = coverage;
  if (whole === undefined) return [doubt ?? 'the recording does not include this lock'];
  const by = recorders === 1 ? '' : ` by ${recorders} recorders`;
  return [
    `recorded from ${whole.from} to ${whole.to}${by}`,
    ...(doubt === undefined ? [] : [doubt]),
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
  doubt,
}: Recorded): object {
  return {
    file,
    from: coverage.whole?.from,
    to: coverage.whole?.to,
    gaps: coverage.gaps,
    polled,
    missed,
    recorders,
    uncertainHolds: uncertainHolds({ lock, coverage }),
    doubt,
    damagedLines: damaged,
    anomalies: lock.anomalies,
  };
}
