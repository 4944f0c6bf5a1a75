/** Everything that a scenario can name: topologies, protocols and faults. */
import { clockJump } from './clock-jump.ts';
import { crash } from './crash.ts';
import { cut } from './cut.ts';
import { delay } from './delay.ts';
import { createDrop } from './drop.ts';
import { exhaustPool } from './exhaust-pool.ts';
import type { Fault } from './fault.ts';
import { halfOpen } from './half-open.ts';
import { pause } from './pause.ts';
import { removeRecord } from './remove-record.ts';
import { retryHerd } from './retry-herd.ts';
import { starve } from './starve.ts';
import { interventionNames } from '../../chaos/protocol/protocol.ts';
import type { ScenarioSupport } from '../../chaos/services/scenario-support.ts';
import type { ChaosSystems } from '../../chaos/protocol/systems.ts';
import { customFault } from '../../chaos/server-faults/custom.ts';
import { UsageError } from '../../base/domain/errors.ts';
import type { CustomFault } from '../../chaos/fault-table/server-command.ts';
import { commonServerFaults } from '../../chaos/server-faults/all.ts';

export type FindFault = (name: string) => Fault | undefined;

export interface ChaosCatalog extends ChaosSystems<ScenarioSupport> {
  readonly faultNames: readonly string[];
  /** Those of them that the context defines. */
  readonly customFaultNames?: readonly string[];
  readonly findFault: FindFault;
}

const processFaults = [pause, crash, starve, exhaustPool, retryHerd, clockJump];
const networkFaults = [cut, delay, halfOpen, createDrop('request'), createDrop('reply')];

export async function loadCatalog(systems: ChaosSystems<ScenarioSupport>): Promise<ChaosCatalog> {
  const supports = new Set(systems.kinds.map((kind) => systems.supportOf(kind)));
  const specific: Fault[] = [];
  for (const support of supports) specific.push(...((await support.faults?.()) ?? []));
  const interventions = specific.filter(({ name }) =>
    interventionNames.some((one) => one === name),
  );
  // Lists go from the smallest scope to the largest: worker, lock record, server, ensemble.
  const serverFaults = [
    removeRecord,
    ...interventions,
    ...specific,
    ...commonServerFaults.filter((common) => !specific.some(({ name }) => name === common.name)),
  ];
  const faults = new Map(
    [...processFaults, ...networkFaults, ...serverFaults].map((fault) => [fault.name, fault]),
  );
  return { ...systems, faultNames: [...faults.keys()], findFault: (name) => faults.get(name) };
}

/** Adds the faults of a context. @throws {UsageError} `bad-config` if a name is taken */
export function withCustomFaults(
  catalog: ChaosCatalog,
  defined: readonly CustomFault[],
  reserved: readonly string[],
): ChaosCatalog {
  const faults = new Map(defined.map((one) => [one.name, customFault(one)]));
  const taken = reserved.find((name) => faults.has(name));
  if (taken !== undefined) {
    throw new UsageError(
      `the context's fault "${taken}" has the name of a built-in fault or step`,
      {
        code: 'bad-config',
        hint: `rename it under \`faults\` in the config file, for example to our-${taken}`,
      },
    );
  }
  return {
    ...catalog,
    faultNames: [...catalog.faultNames, ...faults.keys()],
    customFaultNames: [...faults.keys()],
    findFault: (name) => faults.get(name) ?? catalog.findFault(name),
  };
}
