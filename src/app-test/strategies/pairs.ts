/** Pairs: a trial is repeated with a second hold, at a request that the first run showed. */
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import type { RecordedRequest } from '../record/trial.ts';
import type { TrialState } from './state.ts';
import { selectPoints } from './points.ts';
import type { FinishedTrial, ProgramFacts } from './strategy.ts';

/** The points that B reached under the lock that it took over. @param state at the `during` check */
export function pointsAfterTakeover(
  { takeoverMs = Infinity, B }: TrialState,
  program: ProgramFacts,
): readonly PausePoint[] {
  const work = B.requests.filter(
    ({ role, idle, arrivedMs }) =>
      !idle && !['timer', 'setup'].includes(role) && arrivedMs >= takeoverMs,
  );
  const sent = inOrder(work).flatMap(({ point }) => point ?? []);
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
