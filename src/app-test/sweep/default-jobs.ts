/** Decides whether a test is long enough to gain from further sets of servers. */
import { idleParallelism } from '../../base/platform/processes/idle-cores.ts';
import { replacesPrimary } from '../../chaos/fault-table/table.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { cronPeriodMs } from '../testbed/timing.ts';
import { limitsFor, plannedTrials, type TrialLimits } from './selection.ts';

/** Further servers take seconds to start, and did not speed up tests of less than this. */
const minLongTestMs = 30_000;
/** A program that takes longer to start, such as a JVM, loses more by further starts than it gains. */
const maxStartMs = 5000;
/** One for each situation of `run core`. */
const scriptSets = 3;
/** The reset and the checks of a trial. */
const trialOverheadMs = 500;

export async function defaultParallelism(
  { prepared, logins }: Testbed,
  baseline: Baseline,
  limits: TrialLimits,
): Promise<number> {
  // Other servers would lack the sessions that the serial runs had.
  if (limits.only !== undefined || (prepared.callers ?? logins) !== undefined) return 1;
  const { faults, profile, unit, keepsProcesses } = baseline;
  if (profile.startupMs > maxStartMs && !unit.isScheduled) return 1;
  if (mostlyWaits(baseline, limits)) {
    const idle = await idleParallelism();
    return idle > 1 ? Math.max(idle, scriptSets) : 1;
  }
  const trials = faults.map((fault) => {
    const { maxPoints, maxPairs } = limitsFor(fault, limits, baseline);
    const singles = Math.min(maxPoints, plannedTrials([fault], baseline, limits).length);
    return singles + Math.min(maxPairs, (singles * singles) / 4);
  });
  const startMs = unit.isScheduled ? cronPeriodMs : 2 * profile.startupMs;
  const trialMs = trialOverheadMs + 2 * profile.workMs + (keepsProcesses ? 0 : startMs);
  const totalMs = trials.reduce((sum, count) => sum + count * trialMs, 0);
  return totalMs > minLongTestMs + 2 * startMs ? idleParallelism() : 1;
}

/** The script of several situations waits for ticks or for a failover, so each situation can have a set of servers. */
function mostlyWaits({ faults, unit }: Baseline, { scriptOnly }: TrialLimits): boolean {
  const isScript = faults.length > 1 && faults.every((fault) => scriptOnly.includes(fault));
  return isScript && (unit.isUnprompted || faults.some(replacesPrimary));
}
