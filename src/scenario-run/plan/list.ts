/** Describes scenarios and their requirements for `run --list`. */
import { type Scenario, type Step, invariantId } from '../../chaos/model/scenario.ts';
import { spanMs } from '../../base/domain/span.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import { UsageError } from '../../base/domain/errors.ts';
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import { onColumn } from './cells.ts';
import { allPermissions, type LivePermissions } from '../../chaos/drivers/live-permissions.ts';
import { serverFaultsOf, serversNeeded } from './require-faults.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { stopNames } from '../../chaos/model/sql-work.ts';
import { defaultStatementFaults } from '../../chaos/fault-table/table.ts';

export interface ListedScenario {
  readonly name: string;
  readonly title: string;
  /** `fenced`, `unfenced` or a protocol ID. */
  readonly protocol: string;
  /** Distinct fault names in step order. May be empty. */
  readonly faults: readonly string[];
  readonly invariants: readonly string[];
  readonly controls: readonly string[];
  /** The supported target kinds in the lab. */
  readonly lab: readonly TargetKind[];
  /** The supported kinds of live target. */
  readonly target: readonly TargetKind[];
  /** Server faults, which require permission on a live target. */
  readonly allow: readonly string[];
  /** The minimum number of servers that the faults and protocol require. */
  readonly servers: number;
  /** The custom worker program. */
  readonly worker?: readonly string[];
  /**
   * The estimated duration on lab Redis (or the first supported kind), with concurrent controls.
   */
  readonly typicalMs: number;
}

/**
 * Has no side effects.
 * @throws {UsageError} if a scenario names an unknown protocol
 */
export function listScenarios(
  scenarios: readonly Scenario[],
  catalog: ChaosCatalog,
): Promise<readonly ListedScenario[]> {
  return Promise.all(scenarios.map((scenario) => listed(scenario, catalog)));
}

async function listed(scenario: Scenario, catalog: ChaosCatalog): Promise<ListedScenario> {
  const { name, title, protocol, steps, worker, controls } = scenario;
  const lab = await protocolsOf(scenario, catalog, undefined);
  const target = await protocolsOf(scenario, catalog, allPermissions);
  const faults = steps.flatMap((step) => (step.kind === 'fault' ? [step.fault] : []));
  return {
    name,
    title,
    protocol,
    faults: [...new Set(faults)],
    invariants: scenario.invariants.map(invariantId),
    controls: controls.map(({ mutate }) => mutate),
    lab: [...lab.keys()],
    target: [...target.keys()],
    allow: serverFaultsOf(scenario, catalog),
    servers: Math.max(
      1,
      ...[...lab.values(), ...target.values()].map((one) =>
        serversNeeded(scenario, catalog, one.replicas),
      ),
    ),
    ...(worker === undefined ? {} : { worker: worker.command }),
    typicalMs: typicalMs(scenario, catalog),
    ...(steps.length === 0 && generatedScenarios(scenario)),
  };
}

/** Returns the scenario's protocol for each supported target kind. */
async function protocolsOf(
  scenario: Scenario,
  catalog: ChaosCatalog,
  live: LivePermissions | undefined,
): Promise<ReadonlyMap<TargetKind, LockProtocol>> {
  const found = new Map<TargetKind, LockProtocol>();
  for (const kind of catalog.kinds) {
    const column = { name: kind, kind, protocol: undefined };
    const chosen = await onColumn(scenario, column, { catalog, live });
    if (!(chosen instanceof UsageError)) found.set(kind, chosen.protocol);
  }
  return found;
}

/** Measured on two cores: setup and teardown, one step, and a fault that restarts servers. */
const cost = { setUpMs: 3000, stepMs: 60, serverFaultMs: 5000 } as const;

function typicalMs({ steps, lock: { leaseMs } }: Scenario, { findFault }: ChaosCatalog): number {
  const timeOf = (step: Step): number => {
    // Waiting for an expiry takes about one lease, even with a longer limit.
    if (step.kind === 'wait') return Math.min(leaseMs, spanMs(step.within, leaseMs));
    if (step.kind !== 'fault') return cost.stepMs;
    return findFault(step.fault)?.needsServers === undefined ? cost.stepMs : cost.serverFaultMs;
  };
  return steps.reduce<number>((sum, step) => sum + timeOf(step), cost.setUpMs);
}

/** The leases run out together. The orders are about the square of the statements and commits. */
function generatedScenarios({
  resource: { work },
  lock,
}: Scenario): Pick<ListedScenario, 'faults' | 'typicalMs'> {
  const orders = stopNames(work?.operations ?? []).length ** 2;
  return {
    faults: work?.faults ?? defaultStatementFaults,
    typicalMs: cost.setUpMs + lock.leaseMs + cost.serverFaultMs + orders * cost.stepMs,
  };
}
