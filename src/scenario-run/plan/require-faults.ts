/** Checks the requirements of a scenario's faults before the run changes anything. */
import { UsageError } from '../../base/domain/errors.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { NotApplicable } from '../../chaos/model/run-report.ts';
import { stepToPermit, whyUnavailable, type FaultPlace } from '../../chaos/server-faults/fault.ts';
import type { Fault } from '../faults/fault.ts';
import type { ChaosCatalog, FindFault } from '../faults/catalog.ts';
import { packageFile } from '../../base/platform/package-files.ts';

/** `fault-unavailable`, with what a report says about the scenario. */
export class FaultUnavailable extends UsageError {
  readonly omission: Pick<NotApplicable, 'reason' | 'lacksPermission'>;

  constructor(message: string, hint: string, omission: FaultUnavailable['omission']) {
    super(message, { code: 'fault-unavailable', hint });
    this.omission = omission;
  }
}

/** @throws {FaultUnavailable} with every step whose fault cannot run, and why */
export function requireFaults(scenario: Scenario, place: FaultPlace, findFault: FindFault): void {
  const steps = scenario.steps.flatMap((step) => {
    const fault = step.kind === 'fault' && findFault(step.fault);
    return fault ? { ...step, fault } : [];
  });
  const obstaclesOn = (where: FaultPlace): readonly Obstacle[] =>
    steps.flatMap(({ line, fault, options }) => {
      const why = whyUnavailable(fault, where, options);
      return why === undefined ? [] : { step: `line ${line}, ${fault.name}`, why };
    });
  const obstacles = obstaclesOn(place);
  if (obstacles.length === 0) return;
  const { live, protocol } = place;
  const lead = `scenario ${scenario.name} cannot run with protocol ${protocol.id}`;
  const hint =
    live === undefined
      ? 'use another target, or remove these steps'
      : `see ${packageFile('docs/reference/server-faults.md')}, or use --lab`;
  const lasting = live ? obstaclesOn({ ...place, live: { ...live, allowed: 'all' } }) : obstacles;
  const faults = steps.map(({ fault }) => fault);
  const remedy = lasting.length === 0 ? stepToPermit(faults, place) : undefined;
  if (remedy !== undefined) {
    const why = `this fault affects live servers: ${remedy}`;
    const message = `${lead}: ${obstacleText(obstacles.map((one) => ({ ...one, why })))}`;
    throw new FaultUnavailable(message, hint, { reason: remedy, lacksPermission: true });
  }
  const reason = [...new Set(lasting.map(({ why }) => why))].join('; ');
  throw new FaultUnavailable(`${lead}: ${obstacleText(lasting)}`, hint, { reason });
}

interface Obstacle {
  readonly step: string;
  readonly why: string;
}

function obstacleText(obstacles: readonly Obstacle[]): string {
  return [...groupBy(obstacles, ({ why }) => why)]
    .map(([why, same]) => `${same.map(({ step }) => step).join(' and ')}: ${why}`)
    .join('; ');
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
