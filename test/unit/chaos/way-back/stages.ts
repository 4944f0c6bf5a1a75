/** Each fault that can run on each simulated topology. */
import { join } from 'node:path';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { subjectsOn } from '../../../helpers/way-back.ts';
import { found, topologies, type Topology } from './cluster.ts';
import { Machine } from './machine.ts';
import { contextOf, type Stage } from './simulated-case.ts';
import { simulatedSystems } from './systems.ts';

export const table = await Promise.all(
  topologies.map(async (topology) => {
    const { target, permissions } = contextOf(topology);
    return { topology, subjects: await subjectsOn(target.kind, permissions) };
  }),
);

function subjectOf(topology: Topology, fault: string) {
  const { subjects } = found(table.find((row) => row.topology === topology));
  return found(subjects.find(({ name }) => name === fault));
}

export function stageOf(topology: Topology, fault: string): Stage {
  const subject = subjectOf(topology, fault);
  const folder = join(scratchFolder(), 'state');
  const machine = new Machine();
  return { machine, systems: simulatedSystems(machine), topology, subject, folder };
}
