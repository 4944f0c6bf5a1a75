/** How many executions run side by side. Pure. */
import type { Scenario } from '../../chaos/model/scenario.ts';

/** A lease of this length outlasts the load that the other executions of a run cause. */
export const longLeaseMs = 10_000;

/** Whether each execution spends most of its time waiting for a lease to end. */
export function mostlyWait(scenarios: readonly Scenario[]): boolean {
  return scenarios.every(
    ({ generated, lock }) => generated !== undefined && lock.leaseMs >= longLeaseMs,
  );
}

/** With more than three, workers miss short leases on two cores. Six are enough for the default faults of a file. */
export function executionsAtOnce(scenarios: readonly Scenario[]): number {
  return mostlyWait(scenarios) ? 6 : 3;
}
