/** Everything that a scenario can name: topologies, protocols and faults. */
import { changeLeader } from './faults/change-leader.ts';
import { clockJump } from './faults/clock-jump.ts';
import { crash } from './faults/crash.ts';
import { cut } from './faults/cut.ts';
import { delay } from './faults/delay.ts';
import { exhaustPool } from './faults/exhaust-pool.ts';
import type { Fault } from './faults/fault.ts';
import { halfOpen } from './faults/half-open.ts';
import { loseQuorum } from './faults/lose-quorum.ts';
import { loseReply } from './faults/lose-reply.ts';
import { loseRequest } from './faults/lose-request.ts';
import { pause } from './faults/pause.ts';
import { removeRecord } from './faults/remove-record.ts';
import { retryHerd } from './faults/retry-herd.ts';
import { starve } from './faults/starve.ts';
import { interventionNames } from './protocol/protocol.ts';
import type { ChaosSystems } from './systems.ts';

export type FindFault = (name: string) => Fault | undefined;

export interface ChaosCatalog extends ChaosSystems {
  readonly faultNames: readonly string[];
  readonly findFault: FindFault;
}

const processFaults = [pause, crash, starve, exhaustPool, retryHerd, clockJump];
const networkFaults = [cut, delay, halfOpen, loseRequest, loseReply];

export async function loadCatalog(systems: ChaosSystems): Promise<ChaosCatalog> {
  const supports = new Set(systems.kinds.map((kind) => systems.supportOf(kind)));
  const specific: Fault[] = [];
  for (const support of supports) specific.push(...((await support.faults?.()) ?? []));
  const interventions = specific.filter(({ name }) =>
    interventionNames.some((one) => one === name),
  );
  // Lists go from the smallest scope to the largest: worker, lock record, server, ensemble.
  const serverFaults = [removeRecord, ...interventions, ...specific, changeLeader, loseQuorum];
  const faults = new Map(
    [...processFaults, ...networkFaults, ...serverFaults].map((fault) => [fault.name, fault]),
  );
  return { ...systems, faultNames: [...faults.keys()], findFault: (name) => faults.get(name) };
}
