/** The server faults of `run` that a test can use. */
import type { ServerFault } from '../server-faults/fault.ts';
import type { FaultSequence } from '../server-faults/outage-plan.ts';
import type { ChaosSystems } from '../protocol/systems.ts';
import type { AppFaultName } from '../model/app-faults.ts';
import { appFaultNames, isServerFault } from '../fault-table/table.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { AppSystems } from './services.ts';
import { commonServerFaults } from '../server-faults/all.ts';
import { customFault } from '../server-faults/custom.ts';
import type { CustomFault } from '../fault-table/server-command.ts';

/** By name. @param defined the faults of the context */
export async function serverFaultsFor(
  systems: AppSystems,
  kind: TargetKind,
  defined: readonly CustomFault[] = [],
): Promise<ReadonlyMap<string, ServerFault>> {
  const own = await [...systems.values()]
    .find(({ kinds }) => kinds.includes(kind))
    ?.serverFaults?.();
  return new Map(
    [...defined.map(customFault), ...commonServerFaults, ...(own ?? [])].map((fault) => [
      fault.name,
      fault,
    ]),
  );
}

/** What one trial injects into the servers. It has no steps if the fault acts on the program. */
export function trialSequence(
  name: AppFaultName,
  known: ReadonlyMap<string, ServerFault>,
): FaultSequence {
  const names = [known.get(name)?.preparedBy ?? [], name].flat();
  const faults = names.flatMap((one) => known.get(one) ?? []);
  return {
    name,
    executions: 1,
    steps: faults.map((fault) => ({ id: fault.name, fault, options: {} })),
  };
}

/** The server faults of `test` that no deployment of this kind can have, such as `change-leader` on Redis. */
export async function impossibleFaults(
  systems: AppSystems,
  chaos: ChaosSystems,
  kind: TargetKind,
): Promise<readonly string[]> {
  const support = chaos.supportOf(kind);
  const names = appFaultNames.filter(isServerFault);
  // These servers may have replicas, although fencepost cannot act on them.
  if (support.cluster === undefined) return [];
  const faults = await serverFaultsFor(systems, kind);
  const protocol = await chaos.openProtocol('unfenced', kind);
  return names.filter((name) => {
    const fault = faults.get(name);
    const place = { support, protocol, kind, live: undefined };
    return fault === undefined || fault.unavailable?.(place, {}) !== undefined;
  });
}
