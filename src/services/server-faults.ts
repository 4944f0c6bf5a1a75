/** The server faults of `run` that a test can use. */
import type { ServerFault } from '../chaos/server-faults/fault.ts';
import type { FaultSequence } from '../chaos/server-faults/outage-plan.ts';
import type { AppFaultName } from '../domain/run/app-faults.ts';
import type { TargetKind } from '../domain/target.ts';
import type { AppSystems } from './services.ts';
import { commonServerFaults } from '../chaos/server-faults/all.ts';
import { customFault } from '../chaos/server-faults/custom.ts';
import type { CustomFault } from '../domain/run/server-command.ts';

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
