/** Derives the points of a test from its runs without a fault. */
import { amount } from '../../base/domain/amount.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { PausePoint } from '../../chaos/model/app-report.ts';
import { channelText } from '../../chaos/model/trial-names.ts';
import { reachedLockServer } from '../lock/grant.ts';
import type { Instance } from '../instance/instance.ts';
import { withCommits } from '../traffic/commit-points.ts';
import {
  anyPointOf,
  hasCommitPoint,
  hasOwnCommit,
  pointOf,
  signatureOf,
  type Exchange,
  signaturesOf,
} from '../traffic/trace.ts';
import { isTransactionControl, workOf } from '../traffic/transactions.ts';
import { isSamePoint, selectPoints, type PointSelection } from '../strategies/points.ts';
import type { ProgramFacts } from '../strategies/strategy.ts';

/** More lines of one kind under "Not covered" become one line. */
export const maxSimilarNotes = 3;

export interface Points extends Pick<ProgramFacts, 'points' | 'anyPoints' | 'stable'> {
  /** Reads that follow a timer: their descriptions, by signature. */
  readonly backgroundReads: ReadonlyMap<string, string>;
  /** A request that the work repeats too often for every round to be a point. */
  readonly longLoop: string | undefined;
}

/**
 * The requests to the lock service that a queue or a scheduler sends whether or not there is work.
 * @param workless the requests of an instance that had none
 */
export function backgroundSignatures(
  workless: readonly Exchange[],
  working: readonly Exchange[],
): readonly string[] {
  const forLock = signaturesOf(working, (one) => one.lockEffect);
  const sent = signaturesOf(
    workless,
    (one) => reachedLockServer(one) && !isTransactionControl(one),
  );
  return sent.filter((signature) => !forLock.includes(signature));
}

/** A worker may be triggered while it still starts up. These requests are as frequent without a trigger. */
export function startupSignatures(
  untriggered: readonly Exchange[],
  working: readonly Exchange[],
): readonly string[] {
  const counts = new Map(untriggered.map(({ signature, repetition }) => [signature, repetition]));
  for (const one of working) {
    const isMore = one.repetition > (counts.get(one.signature) ?? 0);
    if (isMore || one.lockEffect || isTransactionControl(one)) counts.delete(one.signature);
  }
  return [...counts.keys()];
}

/**
 * @param recurring signatures whose number depends on the time
 * @param shared those that a handler sends as well as a timer
 */
export function pointsOf(
  runs: readonly (readonly Exchange[])[],
  background: ReadonlySet<string>,
  recurring: readonly string[] = [],
  shared: readonly string[] = [],
): Points & { readonly notCovered: readonly string[] } {
  const select = (toPoint: typeof pointOf): PointSelection =>
    selectPoints(
      runs.map((run) => run.map(toPoint)),
      shared,
      (point) => recurring.includes(signatureOf(point)),
    );
  const [underLock, anywhere] = [select(pointOf), select(anyPointOf)];
  const work = new Set(
    signaturesOf(runs.flat(), (one) => one.ordinal && !background.has(one.signature)),
  );
  const isWork = (point: PausePoint): boolean => work.has(signatureOf(point));
  const isTested = (point: PausePoint): boolean =>
    isWork(point) && !underLock.backgroundReads.has(signatureOf(point));
  const workIds = new Set(runs.flatMap(workOf).map((one) => anyPointOf(one).id));
  const backgroundReads = new Map([...underLock.backgroundReads, ...anywhere.backgroundReads]);
  const repeated = [...new Map([...anywhere.skipped, ...underLock.skipped])].flatMap(
    ([signature, note]) => (work.has(signature) ? note : []),
  );
  return {
    points: underLock.points.filter(isWork),
    anyPoints: anywhere.points.filter((point) => workIds.has(point.id) && isTested(point)),
    stable: withCommits([...underLock.stable, ...anywhere.stable]).filter(
      (point) => point.occurrence <= 2 || !recurring.includes(signatureOf(point)),
    ),
    backgroundReads,
    longLoop: [...anywhere.longLoops].find(([signature]) => work.has(signature))?.[1],
    notCovered: [...repetitionNotes(repeated), ...unheldCommitNotes(runs.flatMap(workOf))],
  };
}

function repetitionNotes(repeated: readonly string[]): readonly string[] {
  if (repeated.length <= maxSimilarNotes) return repeated;
  return [
    `${amount(repeated.length, 'request')} are sent more often than they are tested. For example, ${repeated[0] ?? ''}`,
  ];
}

function unheldCommitNotes(work: readonly Exchange[]): readonly string[] {
  const unheld = work.filter((one) => hasOwnCommit(one) && !hasCommitPoint(one));
  const [example] = unheld;
  if (example === undefined) return [];
  const count = amount(signaturesOf(unheld, () => true).length, 'write');
  const reason =
    example.isRowCountRead === true
      ? 'that would reset the ROW_COUNT() which follows it'
      : 'it changes the lock, and may commit more than once';
  return [
    `No trial delayed the commit of ${count} outside a transaction, such as ${shortRequest(example.request.text)}: ${reason}.`,
  ];
}

/** @param warm the requests of a process that has run before. Its caches may save it reads, and `optionalWrites`. */
export function warmPoints(
  cold: ReturnType<typeof pointsOf>,
  warm: readonly Exchange[] | undefined,
  background: ReadonlySet<string>,
  optionalWrites: readonly Exchange[],
): ReturnType<typeof pointsOf> {
  if (warm === undefined) return cold;
  const own = pointsOf([warm], background);
  const sent = [...warm.map(pointOf), ...warm.map(anyPointOf)];
  const isSaved = (point: PausePoint): boolean =>
    (!point.writes || optionalWrites.some(({ signature }) => signature === signatureOf(point))) &&
    !sent.some((one) => isSamePoint(one, point));
  const saved = [...cold.points, ...cold.anyPoints].filter(isSaved);
  const shortened = new Set(saved.map(signatureOf));
  const merge = (key: 'points' | 'anyPoints'): readonly PausePoint[] => {
    // Of a read that it repeats less often, the last occurrence is another one.
    const last = own[key].filter(
      (point) => shortened.has(signatureOf(point)) && !cold[key].some(({ id }) => id === point.id),
    );
    return [...cold[key].filter((point) => !saved.includes(point)), ...last];
  };
  const example = saved[0] && `${channelText(saved[0])} ${shortRequest(saved[0].request)}`;
  const note = `${amount(shortened.size, saved.some(({ writes }) => writes) ? 'request' : 'read')} that a process skips once it has run before, such as ${example ?? ''}, had no trial. To test a process's first request, set "reuse: false" under "app".`;
  return {
    ...cold,
    points: merge('points'),
    anyPoints: merge('anyPoints'),
    notCovered: saved.length === 0 ? cold.notCovered : [...cold.notCovered, note],
  };
}

export function replyPoints(
  exchanges: readonly Exchange[],
  { valve: { keepalive } }: Instance,
): Pick<ProgramFacts, 'acquirePoints' | 'keepalivePoints'> {
  const acquire = exchanges.find(({ lockEffect }) => lockEffect === 'acquire');
  return {
    // A poll that acquires a claim is no point.
    acquirePoints: acquire === undefined || acquire.isBackground === true ? [] : [pointOf(acquire)],
    keepalivePoints: keepalive === undefined ? [] : [pointOf(keepalive)],
  };
}
