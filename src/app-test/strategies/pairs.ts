/** Pairs: a trial is repeated with a second hold, at a request that the first run showed. */
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import type { RecordedRequest } from '../record/trial.ts';
import { repetitionOf, signatureOf } from '../traffic/trace.ts';
import type { TrialState } from './state.ts';
import { selectPoints } from './points.ts';
import type { FinishedTrial, ProgramFacts } from './strategy.ts';

/**
 * A worker may do its own task before or after the one that it takes over. So that a pair means the same in both
 * orders, its occurrences count from the takeover.
 */
export function occurrencesBeforeTakeover(
  { isQueue = false, takeoverMs = Infinity, B }: TrialState,
  point: PausePoint,
): number {
  if (!isQueue) return 0;
  const earlier = B.requests.filter(
    ({ signature, arrivedMs }) => signature === signatureOf(point) && arrivedMs < takeoverMs,
  );
  return Math.max(0, ...earlier.map((one) => one.point?.occurrence ?? 0));
}

/** The points that B reached under the lock that it took over. @param state at the `during` check */
export function pointsAfterTakeover(
  state: TrialState,
  program: ProgramFacts,
): readonly PausePoint[] {
  const { takeoverMs = Infinity, B } = state;
  const work = B.requests.filter(
    ({ role, idle, arrivedMs }) =>
      !idle && !['timer', 'setup'].includes(role) && arrivedMs >= takeoverMs,
  );
  const sent = inOrder(work)
    .flatMap(({ point }) => point ?? [])
    .map((one) => repetitionOf(one, one.occurrence - occurrencesBeforeTakeover(state, one)));
  return pointsIn(sent, B.finished && program.unit.isBounded, program.points);
}

/** Renewals are not held, and retries of a busy lock are all alike. */
export function anyPointsOf(
  requests: readonly RecordedRequest[],
  program: ProgramFacts,
): readonly PausePoint[] {
  const candidates = inOrder(requests).filter(({ role, idle }) => !idle && role !== 'timer');
  const useful = candidates
    .filter(({ role, lockEffect }) => role !== 'setup' && lockEffect !== 'renew')
    .filter(({ busyLock, anyPoint }) => busyLock === undefined || anyPoint?.occurrence === 1)
    .flatMap(({ anyPoint }) => (anyPoint && anyPoint.begins !== true ? anyPoint.id : []));
  const sent = candidates.flatMap(({ anyPoint }) => anyPoint ?? []);
  return pointsIn(sent, false, program.anyPoints).filter(({ id }) => useful.includes(id));
}

/**
 * An instance that waits, or never ends, repeats a request for as long as it is given.
 * @param isFinite it did neither
 * @param usual the points of the baselines, which have the rounds of the work's own loops
 */
function pointsIn(
  sent: readonly PausePoint[],
  isFinite: boolean,
  usual: readonly PausePoint[],
): readonly PausePoint[] {
  const rounds = new Set(usual.map(({ id }) => id));
  return selectPoints([sent], [], ({ id }) => !isFinite && !rounds.has(id)).points;
}

function inOrder(requests: readonly RecordedRequest[]): readonly RecordedRequest[] {
  return requests.toSorted((a, b) => a.arrivedMs - b.arrivedMs);
}

export function pairsOf(finished: readonly FinishedTrial[]): readonly TrialSpec[] {
  return finished
    .filter(({ report }) => report.pair === undefined && report.variant === undefined)
    .flatMap(({ report: { fault, point, timing, delayMs }, outcome: { pairs = [] } }) =>
      pairs.map((pair) => ({ fault, point, timing, delayMs, pair })),
    );
}
