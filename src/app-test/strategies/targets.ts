/** A trial is repeated with a fault at each request of the lock client that its first run showed. */
import type { TrialVariant } from '../../chaos/model/app-faults.ts';
import type { InstanceName, TrialSpec } from '../../chaos/model/app-report.ts';
import type { Trap } from '../record/action.ts';
import { signatureOf } from '../traffic/trace.ts';
import { notReached } from './outcomes.ts';
import type { InstanceState, LockRequest, TrialState } from './state.ts';
import type { FinishedTrial, StrategyResult } from './strategy.ts';

/** `overlap`, `pause` and `lateRenewal` delay the requests of the holder. */
const traps = new Map<TrialVariant | undefined, Omit<Trap, 'point'>>([
  ['holder-error', { instance: 'A', effect: 'error' }],
  ['holder-lost-reply', { instance: 'A', effect: 'lost-reply' }],
  ['waiter-delay', { instance: 'B', effect: 'delay' }],
  ['waiter-error', { instance: 'B', effect: 'error' }],
  ['waiter-lost-reply', { instance: 'B', effect: 'lost-reply' }],
]);

export function trapOf({ variant, target }: TrialSpec): Trap | undefined {
  const trap = traps.get(variant);
  return trap && target && { ...trap, point: target };
}

/** In the order of their arrival. */
export function lockRequestsOf({ requests, controls = [] }: InstanceState): readonly LockRequest[] {
  const ofLock = requests.flatMap(({ role, idle, rerun, anyPoint, arrivedMs }) =>
    role === 'lock' && !idle && !rerun && anyPoint ? { point: anyPoint, arrivedMs } : [],
  );
  return [...ofLock, ...controls].sort((a, b) => a.arrivedMs - b.arrivedMs);
}

/**
 * A repeated request is a retry, and like the first. But the second read may be the check after a
 * wait, and one command may both acquire and release.
 */
export function targetsOf(
  instance: InstanceName,
  requests: readonly LockRequest[],
): NonNullable<StrategyResult['targets']> {
  const isDistinct = ({ point, control }: LockRequest, index: number): boolean => {
    const earlier = requests
      .slice(0, index)
      .filter((one) => signatureOf(one.point) === signatureOf(point))
      .filter((one) => point.lockEffect === 'acquire' || one.point.lockEffect === point.lockEffect);
    return earlier.length < (point.writes || control ? 1 : 2);
  };
  return requests.filter(isDistinct).flatMap(({ point, control }) =>
    [...traps]
      .filter(([, trap]) => trap.instance === instance)
      // A stream, such as that of keepalives, fails by losing its connection.
      .filter(([, { effect }]) => effect !== 'error' || (control ?? 'lease') === 'lease')
      .map(([variant]) => ({ variant, target: point })),
  );
}

export function targetTrials(finished: readonly FinishedTrial[]): readonly TrialSpec[] {
  return finished
    .filter(({ report }) => report.target === undefined)
    .flatMap(({ report: { fault, point, operations }, outcome: { targets = [] } }) =>
      targets.map((target) => ({ fault, point, operations, ...target })),
    );
}

export function targetNotReached(
  { target }: TrialSpec,
  { trapped }: TrialState,
): StrategyResult | undefined {
  if (target === undefined || trapped === true) return undefined;
  return notReached('the lock client did not send the request of this trial in time');
}
