/** The time limits of a scenario on a lab that grants longer leases than a plain one. */
import { longestTimerMs } from '../../domain/duration.ts';
import type { Scenario } from '../../domain/run/scenario.ts';

/**
 * A file may have limits that fit only the shortened lease, which `run --lab` granted up to 0.5.0.
 * To keep it working, they grow by the same factor as the lease. Generated scripts already allow for it.
 */
export function withLabLimits(scenario: Scenario, plainLabLeaseMs = Infinity): Scenario {
  const { lock, limits, generated } = scenario;
  const factor = lock.leaseMs / plainLabLeaseMs;
  if (factor <= 1 || generated !== undefined) return scenario;
  const longer = (ms: number): number => Math.min(longestTimerMs, Math.ceil(ms * factor));
  return { ...scenario, limits: { runMs: longer(limits.runMs), faultMs: longer(limits.faultMs) } };
}
