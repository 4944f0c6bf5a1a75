/** Checks the requirements of a scenario's faults before the run changes anything. */
import { UsageError } from '../../domain/errors.ts';
import type { Scenario } from '../../domain/run/scenario.ts';
import { whyUnavailable, type FaultPlace } from '../../chaos/server-faults/fault.ts';
import type { Fault } from '../faults/fault.ts';
import type { ChaosCatalog, FindFault } from '../faults/catalog.ts';
import { packageFile } from '../../platform/package-files.ts';

/** @throws {UsageError} `fault-unavailable` with every step whose fault cannot run, and why */
export function requireFaults(scenario: Scenario, place: FaultPlace, findFault: FindFault): void {
  const stepsByReason = new Map<string, readonly string[]>();
  for (const step of scenario.steps) {
    if (step.kind !== 'fault') continue;
    const fault = findFault(step.fault);
    const why = fault && whyUnavailable(fault, place, step.options);
    if (why !== undefined)
      stepsByReason.set(why, [
        ...(stepsByReason.get(why) ?? []),
        `line ${step.line}, ${step.fault}`,
      ]);
  }
  if (stepsByReason.size === 0) return;
  const reasons = [...stepsByReason].map(([why, steps]) => `${steps.join(' and ')}: ${why}`);
  throw new UsageError(
    `scenario ${scenario.name} cannot run with protocol ${place.protocol.id}: ${reasons.join('; ')}`,
    {
      code: 'fault-unavailable',
      hint:
        place.live === undefined
          ? 'use another target, or remove these steps'
          : `see ${packageFile('docs/reference/server-faults.md')}, or use --lab`,
    },
  );
}

export function faultsOf({ steps }: Scenario, { findFault }: ChaosCatalog): readonly Fault[] {
  return steps.flatMap((step) => (step.kind === 'fault' ? (findFault(step.fault) ?? []) : []));
}

/** The faults that act on servers. On a live target, they require permission. */
export function serverFaultsOf(scenario: Scenario, catalog: ChaosCatalog): readonly string[] {
  const faults = faultsOf(scenario, catalog).filter((fault) => fault.live !== undefined);
  return [...new Set(faults.map(({ name }) => name))];
}

/** The number of servers that the faults and a protocol's replicas require, or 0 for any number. */
export function serversNeeded(scenario: Scenario, catalog: ChaosCatalog, replicas = 0): number {
  const counts = faultsOf(scenario, catalog).map(({ needsServers }) => needsServers ?? 0);
  return Math.max(replicas > 0 ? 3 : 0, ...counts);
}

export function needsMovableClocks(scenario: Scenario, catalog: ChaosCatalog): boolean {
  return faultsOf(scenario, catalog).some((fault) => fault.needsMovableClocks === true);
}
