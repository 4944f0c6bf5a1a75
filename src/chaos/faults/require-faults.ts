/** What the faults of a scenario need: refused, before anything is touched, where it cannot be had. */
import { UsageError } from '../../domain/errors.ts';
import type { Scenario, Step } from '../../domain/run/scenario.ts';
import type { LockProtocol } from '../protocol/protocol.ts';
import { missingPermission } from '../drivers/live-means.ts';
import type { Fault, FaultContext, FaultPlace } from './fault.ts';
import { findFault as shippedFault } from './registry.ts';

/** @throws {UsageError} `fault-unavailable` with every step whose fault cannot be had, and why */
export function requireFaults(
  scenario: Scenario,
  place: FaultPlace,
  findFault: (name: string) => Fault | undefined,
): void {
  const reasons = scenario.steps.flatMap((step) => {
    if (step.kind !== 'fault') return [];
    const fault = findFault(step.fault);
    const why = fault === undefined ? undefined : whyUnavailable(fault, place, step.options);
    return why === undefined ? [] : [`line ${step.line}, ${step.fault}: ${why}`];
  });
  if (reasons.length === 0) return;
  throw new UsageError(
    `scenario ${scenario.name} cannot run with protocol ${place.protocol.id}: ${reasons.join('; ')}`,
    {
      code: 'fault-unavailable',
      hint: 'run it on another target, or leave these steps out',
      definite: true,
    },
  );
}

/** Why a fault cannot be had there; undefined: it can. */
export function whyUnavailable(
  fault: Fault,
  place: FaultPlace,
  options: FaultContext['options'],
): string | undefined {
  const why = fault.unavailable?.(place, options);
  if (why !== undefined || place.live === undefined) return why;
  const needed = fault.live?.(place);
  if (needed === undefined || typeof needed === 'string') return needed;
  return missingPermission(fault.name, needed, place.live);
}

/** The faults of a scenario that act on servers, which on a live target somebody must allow. */
export function serverFaults({ steps }: Scenario): readonly string[] {
  const names = steps.flatMap((step) =>
    step.kind === 'fault' && shippedFault(step.fault)?.live !== undefined ? [step.fault] : [],
  );
  return [...new Set(names)];
}

/** Fewest servers that its faults and the protocol need; 0: whatever there is. */
export function serversNeeded(
  { steps }: Scenario,
  { replicas = 0 }: Pick<LockProtocol, 'replicas'>,
): number {
  return Math.max(replicas > 0 ? 3 : 0, ...steps.map(serversFor));
}

/** Whether a fault of it acts on the servers: they would be gone for other arms, too. */
export function actsOnServers({ steps }: Scenario): boolean {
  return steps.some((step) => serversFor(step) > 0);
}

function serversFor(step: Step): number {
  return step.kind === 'fault' ? (shippedFault(step.fault)?.needsServers ?? 0) : 0;
}
