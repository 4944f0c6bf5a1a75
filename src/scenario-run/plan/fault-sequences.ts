/** The server faults of a run in their order, from which its outages are planned. */
import type { FaultSequence } from '../../chaos/server-faults/outage-plan.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import type { Cell } from './cells.ts';
import { planControl } from './plan.ts';
import { serversNeeded } from './require-faults.ts';
import { situationGroups } from './situation-groups.ts';

/** One sequence for each scenario that uses the server driver. */
export function faultSequences(
  cells: readonly Cell[],
  catalog: ChaosCatalog,
  hasControls: boolean,
): readonly FaultSequence[] {
  const sequences = new Map<string, FaultSequence>();
  // A group injects its fault once, and once more to confirm a violation.
  const executed = [
    ...cells.filter(({ scenario }) => scenario.generated?.group === undefined),
    ...situationGroups(cells, catalog).flatMap(({ lead }) => [lead, lead]),
  ];
  for (const { scenario, protocol } of executed) {
    if (serversNeeded(scenario, catalog) === 0) continue;
    const { name } = scenario;
    const controls = scenario.controls.filter(
      (one) => hasControls && !['prevented', 'statements'].includes(planControl(one, protocol).how),
    );
    const steps = scenario.steps.flatMap((step): FaultSequence['steps'] => {
      if (step.kind === 'end-fault') return [{ ends: step.fault }];
      if (step.kind !== 'fault') return [];
      const fault = catalog.findFault(step.fault);
      return fault?.needsServers === undefined ? [] : [{ ...step, fault }];
    });
    sequences.set(name, {
      name,
      steps,
      executions: (sequences.get(name)?.executions ?? 0) + 1 + controls.length,
    });
  }
  return [...sequences.values()];
}
