/** The server faults that belong to no single system. Both `run` and `test` take them from here. */
import { changeLeader } from './change-leader.ts';
import type { ServerFault } from './fault.ts';
import { loseQuorum } from './lose-quorum.ts';
import { loseReplica } from './lose-replica.ts';
import { loseServer } from './lose-server.ts';
import { partition } from './partition.ts';

/** A system can replace one of these with its own fault of the same name. */
export const commonServerFaults: readonly ServerFault[] = [
  loseReplica,
  loseServer,
  changeLeader,
  loseQuorum,
  partition,
];
