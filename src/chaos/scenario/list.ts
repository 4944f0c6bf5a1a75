/** What each scenario is about and what it needs, told without running it: `run --list`. */
import type { Scenario, Step } from '../../domain/run/scenario.ts';
import { spanMs } from '../../domain/run/span.ts';
import type { TargetKind } from '../../domain/target.ts';
import { UsageError } from '../../domain/errors.ts';
import type { LockProtocol } from '../protocol/protocol.ts';
import { onColumn } from '../run/cells.ts';
import { whateverAllowed, type LiveMeans } from '../drivers/live-means.ts';
import { serverFaults, serversNeeded } from '../faults/require-faults.ts';
import { invariantId } from './invariants.ts';
import type { ChaosCatalog } from '../catalog.ts';

export interface ListedScenario {
  readonly name: string;
  readonly title: string;
  /** `fenced`, `unfenced` or an id, as the file says. */
  readonly protocol: string;
  /** Each once, in the order of the steps; empty: an accident that needs none. */
  readonly faults: readonly string[];
  readonly invariants: readonly string[];
  readonly controls: readonly string[];
  /** Kinds of target that it runs on in a lab. */
  readonly lab: readonly TargetKind[];
  /** Kinds of target that it runs on with servers of your own. */
  readonly target: readonly TargetKind[];
  /** Faults that must be allowed there, since they act on the servers. */
  readonly allow: readonly string[];
  /** Fewest servers that a fault or the protocol needs there; 1: whatever the target has. */
  readonly servers: number;
  /** The custom worker program. */
  readonly worker?: readonly string[];
  /** Of one run on throwaway Redis servers or the first kind it runs on, controls beside it. */
  readonly typicalMs: number;
}

/** Touches nothing. @throws {UsageError} when a scenario names a protocol that does not exist */
export function listScenarios(
  scenarios: readonly Scenario[],
  catalog: ChaosCatalog,
): Promise<readonly ListedScenario[]> {
  return Promise.all(scenarios.map((scenario) => listed(scenario, catalog)));
}

async function listed(scenario: Scenario, catalog: ChaosCatalog): Promise<ListedScenario> {
  const { name, title, protocol, steps, worker, controls } = scenario;
  const lab = await protocolsOf(scenario, catalog, undefined);
  const target = await protocolsOf(scenario, catalog, whateverAllowed);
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
    allow: serverFaults(scenario, catalog),
    servers: Math.max(
      1,
      ...[...lab.values()].map((one) => serversNeeded(scenario, catalog, one.replicas)),
    ),
    ...(worker === undefined ? {} : { worker: worker.command }),
    typicalMs: typicalMs(scenario, catalog),
  };
}

/** What its protocol is on each kind of target that it can run on. */
async function protocolsOf(
  scenario: Scenario,
  catalog: ChaosCatalog,
  live: LiveMeans | undefined,
): Promise<ReadonlyMap<TargetKind, LockProtocol>> {
  const found = new Map<TargetKind, LockProtocol>();
  for (const kind of catalog.kinds) {
    const column = { name: kind, kind, protocol: undefined };
    const chosen = await onColumn(scenario, column, { catalog, live });
    if (!(chosen instanceof UsageError)) found.set(kind, chosen.protocol);
  }
  return found;
}

/** Measured on two cores: servers and workers up and down, one step, a fault that restarts servers. */
const cost = { setUpMs: 3000, stepMs: 60, serverFaultMs: 5000 } as const;

function typicalMs({ steps, lock: { leaseMs } }: Scenario, { findFault }: ChaosCatalog): number {
  const timeOf = (step: Step): number => {
    // A hold that is waited for ends about a lease after it began, whatever the limit is.
    if (step.kind === 'wait') return Math.min(leaseMs, spanMs(step.within, leaseMs));
    if (step.kind !== 'fault') return cost.stepMs;
    return findFault(step.fault)?.needsServers === undefined ? cost.stepMs : cost.serverFaultMs;
  };
  return steps.reduce<number>((sum, step) => sum + timeOf(step), cost.setUpMs);
}
