/** The server faults of `run` that a test can use. */
import { changeLeader } from '../chaos/server-faults/change-leader.ts';
import type { ServerFault } from '../chaos/server-faults/fault.ts';
import { loseReplica } from '../chaos/server-faults/lose-replica.ts';
import type { FaultScript } from '../chaos/server-faults/outage-plan.ts';
import type { AppFaultName } from '../domain/run/app-faults.ts';
import type { TargetKind } from '../domain/target.ts';
import type { AppSystems } from './services.ts';
import { partition } from '../chaos/server-faults/partition.ts';

/** By name. */
export async function serverFaultsFor(
  systems: AppSystems,
  kind: TargetKind,
): Promise<ReadonlyMap<string, ServerFault>> {
  const own = await [...systems.values()]
    .find(({ kinds }) => kinds.includes(kind))
    ?.serverFaults?.();
  return new Map(
    [changeLeader, loseReplica, partition, ...(own ?? [])].map((fault) => [fault.name, fault]),
  );
}

/** What one trial injects into the servers. It has no steps if the fault acts on the program. */
export function trialScript(
  name: AppFaultName,
  known: ReadonlyMap<string, ServerFault>,
): FaultScript {
  const names = name === 'lose-primary' ? ['hold-replication', name] : [name];
  const faults = names.flatMap((one) => known.get(one) ?? []);
  return {
    name,
    executions: 1,
    steps: faults.map((fault) => ({ id: fault.name, fault, options: {} })),
  };
}
