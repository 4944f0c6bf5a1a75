/** Decides whether a test is long enough to gain from further sets of servers. */
import { idleParallelism } from '../../base/platform/processes/idle-cores.ts';
import { freemem } from 'node:os';
import { replacesPrimary } from '../../chaos/fault-table/table.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { cronPeriodMs, rowPrecisionMs } from '../testbed/timing.ts';
import type { TrialLimits, TrialSelections } from './selection.ts';

/** Further servers take seconds to start, and did not speed up tests of less than this. */
const minLongTestMs = 30_000;
/** A program that takes longer to start, such as a JVM, loses more by further starts than it gains. */
const maxStartMs = 5000;
/** One for each situation of `run core`. */
const situationSets = 3;
/** The reset and the checks of a trial. */
const trialOverheadMs = 500;
/** The start of a further set of servers, with its data. */
const setStartMs = 3000;
/** An estimate for a set of servers with two instances of the program. */
const setBytes = 2 ** 30;
const maxPauseSets = 12;

export async function defaultParallelism(
  { prepared, logins }: Testbed,
  baseline: Baseline,
  selections: TrialSelections,
  limits: TrialLimits,
): Promise<number> {
  // Other servers would lack the sessions that the serial runs had.
  if (limits.only !== undefined || (prepared.callers ?? logins) !== undefined) return 1;
  const { profile, unit, keepsProcesses } = baseline;
  if (profile.startupMs > maxStartMs && !unit.isScheduled) return 1;
  if (mostlyWaits(baseline)) {
    const idle = await idleParallelism();
    return idle > 1 ? Math.max(idle, situationSets) : 1;
  }
  const trials = [...selections.values()].map(
    ({ selected: { length: singles } }) =>
      singles + Math.min(limits.maxPairs ?? Infinity, (singles * singles) / 4),
  );
  const startMs = unit.isScheduled ? cronPeriodMs : 2 * profile.startupMs;
  const trialMs = trialOverheadMs + 2 * profile.workMs + (keepsProcesses ? 0 : startMs);
  const totalMs = trials.reduce((sum, count) => sum + count * trialMs, 0);
  return totalMs > minLongTestMs + 2 * startMs ? idleParallelism() : 1;
}

/** The situations wait for ticks or for a failover, so each can have a set of servers. */
function mostlyWaits({ faults, unit }: Baseline): boolean {
  const isCore = faults.length > 1 && faults.every(isCoreFault);
  return isCore && (unit.isUnprompted || faults.some(replacesPrimary));
}

/**
 * How many further sets of servers the real pauses get. Each costs a start, and takes its share of the waiting.
 * The sum of both is least at the square root.
 */
export function pauseSets(baseline: Baseline, selections: TrialSelections): number {
  const pauses = [...selections].flatMap(([fault, { selected }]) =>
    isCoreFault(fault) ? selected : [],
  );
  const pauseMs = usualPauseMs(baseline);
  const waitsMs = pauseMs === 0 ? 0 : pauses.length * (pauseMs + rowPrecisionMs);
  const best = Math.sqrt(waitsMs / (setStartMs + 2 * baseline.profile.startupMs));
  const sets = Math.floor(Math.min(best, pauses.length, maxPauseSets, freemem() / setBytes));
  return sets > 1 ? sets : 0;
}
