/** Chooses the trials to repeat with natural expiry, because they ran with a shortened lease. */
import type { TrialReport, Unrepeated } from '../../chaos/model/app-report.ts';
import { priority } from '../strategies/points.ts';
import { strategyOf } from '../strategies/registry.ts';
import { unawaitedLeaseMs } from '../testbed/timing.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import { failures } from '../../chaos/result/trial.ts';

/** Each attempt waits for a whole lease. */
const maxConfirmationsPerInvariant = 4;

/** @param leftMs the time that the deadline leaves for the wait */
export function whyNotRepeat(leaseMs: number | undefined, leftMs: number): Unrepeated | undefined {
  if (leaseMs === undefined) return 'unknown-lease';
  if (leaseMs >= unawaitedLeaseMs) return 'long-lease';
  return leaseMs >= leftMs ? 'deadline' : undefined;
}

/** `--fail-fast` goes on past any other failure, because the user could not act on it. */
export function isExplainedFailure(trial: TrialReport): boolean {
  const isMarked = trial.steps?.some(({ conflict }) => conflict) === true;
  return failures([trial]).some(({ cause }) => isMarked || cause !== undefined);
}

/** @param trials of one fault. An accepted risk needs no confirmation. */
export function unconfirmedInvariants(trials: readonly TrialReport[]): readonly string[] {
  const confirmed = failures(trials).map(({ invariant }) => invariant);
  const open = trials
    .flatMap(({ violations }) => violations)
    .filter(
      ({ invariant, tolerated }) => tolerated === undefined && !confirmed.includes(invariant),
    );
  return [...new Set(open.map(({ invariant }) => invariant))];
}

/** Whether a trial of another situation with the same steps has all the violations of this one, for the same causes. */
export function showsSameCause(other: TrialReport, trial: TrialReport): boolean {
  const { fault, violations } = trial;
  const isShown = ({ invariant, cause }: Violation): boolean =>
    other.violations.some((one) => one.invariant === invariant && one.cause?.code === cause?.code);
  const isTwin = other.fault !== fault && strategyOf(other.fault) === strategyOf(fault);
  return isTwin && violations.length > 0 && violations.every(isShown);
}

/** One trial per point before a second. Later points first: fewer checks can follow them. */
export function confirmationCandidates(
  trials: readonly TrialReport[],
  invariant: string,
): readonly TrialReport[] {
  const violating = trials.filter(({ violations }) =>
    violations.some((one) => one.invariant === invariant),
  );
  const rank = (trial: TrialReport): number =>
    100 * violating.filter(({ point }) => point.id === trial.point.id).indexOf(trial) +
    (trial.pair === undefined ? 0 : 10) +
    priority(trial.point);
  return violating
    .toReversed()
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, maxConfirmationsPerInvariant);
}

/** Too little work may follow a late point to show that the program ignores a refused renewal. */
export function renewalCandidate(trials: readonly TrialReport[]): TrialReport | undefined {
  if (failures(trials).some(({ cause }) => cause?.code === 'ignored-failed-renewal'))
    return undefined;
  return trials.find(
    ({ fault, violations }) =>
      fault === 'pause' && violations.some(({ cause }) => cause?.code === 'write-after-lease'),
  );
}
