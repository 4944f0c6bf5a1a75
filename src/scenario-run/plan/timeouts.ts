/** Extends the timeouts of a scenario on servers that take longer than its file assumes. */
import { longestTimerMs } from '../../base/domain/duration.ts';
import type { Scenario, Step } from '../../chaos/model/scenario.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { faultsOf } from './require-faults.ts';

/**
 * Each server fault adds the time to fail over and to rejoin. The bounds of invariants never change,
 * because they decide a verdict.
 * @param recoveryMs the longest failover or restart. 0 in the lab, for which scenarios are written.
 */
export function withTimeoutsFor(
  scenario: Scenario,
  recoveryMs: number,
  catalog: ChaosCatalog,
): Scenario {
  const { lock, limits, steps } = scenario;
  const faults = faultsOf(scenario, catalog).filter(({ actions }) => actions !== undefined);
  const outagesMs = 2 * recoveryMs * faults.length;
  const extend = (ms: number): number => Math.min(longestTimerMs, ms + outagesMs);
  // A lease must outlast each failover, unless a step waits for it to expire.
  const failovers = steps.some(awaitsExpiry) ? [] : faults.filter((one) => one.replacesPrimary);
  const leaseMs = Math.min(longestTimerMs, lock.leaseMs + 2 * recoveryMs * failovers.length);
  return {
    ...scenario,
    lock: { ...lock, leaseMs },
    limits: { runMs: extend(limits.runMs), faultMs: extend(limits.faultMs) },
    steps: steps.map((step) =>
      step.kind === 'fault'
        ? { ...step, lifetime: { ...step.lifetime, addMs: extend(step.lifetime.addMs) } }
        : step,
    ),
  };
}

function awaitsExpiry(step: Step, index: number, steps: readonly Step[]): boolean {
  if (step.kind === 'wait') return step.until !== 'held-by';
  const waits = step.kind === 'acquire' && step.wait !== undefined && step.later !== true;
  return waits && !endsReleased(steps.slice(0, index));
}

/** Whether the worker that acquires last also releases. */
function endsReleased(steps: readonly Step[]): boolean {
  const lastAt = steps.findLastIndex(({ kind }) => kind === 'acquire');
  const [acquire, ...later] = steps.slice(lastAt);
  return (
    acquire?.kind === 'acquire' &&
    later.some((step) => step.kind === 'release' && step.worker === acquire.worker)
  );
}
